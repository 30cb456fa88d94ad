"""Applies entries to the state, saves it, and watches its size and cost."""
