"""Finds and reads the files that a State's author has written."""
