"""Logs what a member does, for its operator."""
