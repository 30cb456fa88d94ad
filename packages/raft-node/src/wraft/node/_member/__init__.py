"""Assembles a member from its state, storage and transport."""
