# Written by `wraft web build`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
RELEASES = [  # hash, State, checksum
    ('f874cf6bc7bfaab1', 'bench.state:BenchState', '8c8add1d2e804007'),  # r1
]
