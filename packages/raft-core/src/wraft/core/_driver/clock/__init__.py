"""The log's time and its timers, and the comparison of wall clocks."""
