"""A shared list."""
