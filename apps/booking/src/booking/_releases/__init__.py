# Written by `wraft web release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
<<<<<<< HEAD
RELEASES = [  # hash, State, checksum
    ('218bb65a7c9baa3a', 'booking.state:Plan', 'a64a3130ffe93122'),  # r1
]
=======
>>>>>>> ship
