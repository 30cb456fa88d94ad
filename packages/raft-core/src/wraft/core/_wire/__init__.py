"""The wire format of messages and journal records.

Old and new members can read each other's messages. This package imports only top-level modules.
"""
