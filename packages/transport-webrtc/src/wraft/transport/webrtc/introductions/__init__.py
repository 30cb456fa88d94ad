"""Linked members introduce their other peers to each other: `introductions.py` explains it.

Imports `signalling` and the modules beside them. Has no I/O and no clock.
"""
