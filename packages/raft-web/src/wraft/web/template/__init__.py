"""A list that several people keep together."""
