"""The calls of a program: they send commands and queries through a `Connection`.

Imports `state`, `errors` and wraft.core.
"""
