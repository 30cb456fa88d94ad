# Written by `wraft web build`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
RELEASES = [  # hash, State, checksum
    ('5518e93cf7a6a358', 'todo.state:TodoState', 'dc1ef7eb1331fecd'),  # r1
]
