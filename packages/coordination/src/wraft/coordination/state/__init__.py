"""The replicated state: commands, what they do, and queries. It is deterministic.

Imports `msgspec` only.
"""
