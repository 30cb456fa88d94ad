"""Scripted histories. Each pauses at its key moments and explains what to look at."""
