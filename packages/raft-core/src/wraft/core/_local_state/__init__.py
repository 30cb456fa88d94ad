"""A member's own State.

- `replica` shows it to the program.
- `query_guard` runs the queries that may modify it.
- `checks` tests its determinism.
"""
