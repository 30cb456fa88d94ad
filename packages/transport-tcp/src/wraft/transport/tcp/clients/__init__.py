"""Clients: programs that are not members, such as a short script.

A client has the cluster key and connects like a member, but in the role `CLIENT`. Imports the
connections below, and nothing about the links between members.
"""
