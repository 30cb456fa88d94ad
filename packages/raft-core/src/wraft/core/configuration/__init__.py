"""Cluster configurations: who votes, how the members change, and what a quorum is.

Data and pure functions. Imports `wire`, `types` and `errors`.
"""
