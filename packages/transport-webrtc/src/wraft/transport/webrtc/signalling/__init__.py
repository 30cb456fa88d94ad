"""Signalling: how members that are not connected yet reach each other through the introducer.

Imports no other folder of this package, only the modules beside them. Has no I/O and no clock.
"""
