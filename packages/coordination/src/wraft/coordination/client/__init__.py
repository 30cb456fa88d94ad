"""The calls of a program: they send commands and queries through a `MemberConnection`.

Imports `state`, `errors` and wraft.core.
"""
