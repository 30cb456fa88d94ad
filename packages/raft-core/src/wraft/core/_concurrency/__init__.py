"""Shares the event loop: with callbacks, with other threads, and during long work."""
