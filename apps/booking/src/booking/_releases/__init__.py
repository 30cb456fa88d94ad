# Written by `wraft web build`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
RELEASES = [  # hash, State, checksum
    ('f8fbff1933586bd5', 'booking.state:Plan', '23410d00eeda3be6'),  # r1
]
