"""A member as a process: signals, log and metrics, for `wraft run`.

Imports `control`, `member`, `exit_codes` and `errors`.
"""
