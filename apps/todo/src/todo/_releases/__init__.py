# Written by `wraft web release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
<<<<<<< HEAD
RELEASES = [  # hash, State, checksum
    ('99875bf33765db3a', 'todo.state:TodoState', 'b0fe22690debd59a'),  # r1
]
=======
>>>>>>> ship
