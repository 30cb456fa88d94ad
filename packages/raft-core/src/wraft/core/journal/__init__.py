"""What a member stores, how it starts from it, and how it keeps the journal short.

Works on any `Storage`. Imports `state_machine`, `consensus` and below.
"""
