"""Tracks commands, reads and operations from the call to the answer."""
