"""Commands for a running member, through a Unix socket in its data directory.

A request is one line of JSON, and so is its response. Imports `member`, `exit_codes` and `errors`.
"""
