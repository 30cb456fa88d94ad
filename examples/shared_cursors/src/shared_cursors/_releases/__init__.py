# Written by `wraft web build`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
RELEASES = [  # hash, State, checksum
    ('798901661f9635da', 'shared_cursors:Board', '476058df9c092037'),  # r1
]
