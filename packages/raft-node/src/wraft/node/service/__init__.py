"""Serves clients: programs that are not members. Also the messages between the two.

Imports coordination and wraft.core.
"""
