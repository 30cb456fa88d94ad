"""Signalling: how members that are not connected yet reach each other through the introducer.

It depends on no other subpackage, and its socket and clock are injected.
"""
