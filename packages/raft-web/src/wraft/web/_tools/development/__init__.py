"""The command `wraft web dev`, for the developer's machine only.

Needs the `dev` extra. Imports `builder`.
"""
