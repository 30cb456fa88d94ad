"""The replicated log: entries, snapshots, and how much of them each follower has.

Imports `configuration`, `wire`, `types` and `errors`.
"""
