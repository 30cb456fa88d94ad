"""Looks for faults, and says what to do: the checks of `wraft doctor`.

Each check is a function that returns a `Finding`. Imports what a member and its commands import.
"""
