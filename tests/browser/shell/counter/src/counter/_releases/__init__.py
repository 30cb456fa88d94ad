# Written by `wraft web release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
<<<<<<< HEAD
=======
RELEASES = [  # hash, State, checksum
    ('2744d9503e28c77d', 'counter:Counter', '577dc71847b2c030'),  # r1
]
>>>>>>> form
