# Written by `wraft web build`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
RELEASES = [  # hash, State, checksum
    ('1d3599a4e0b7a912', 'counter:Counter', 'fa509827afd117ac'),  # r1
]
