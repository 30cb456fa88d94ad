"""The parts of a page that know nothing of Raft: its messages, address and settings.

Imports `html`, and the cluster key and the introducer addresses of the transports.
"""
