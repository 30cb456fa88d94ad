"""The parts of a page that know nothing of Raft: its document, dialog, messages, address, settings.

Imports `dom` and the cluster key of the transports.
"""
