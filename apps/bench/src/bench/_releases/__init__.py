# Written by `wraft web release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
<<<<<<< HEAD
=======
RELEASES = [  # hash, State, checksum
    ('eaf45e6e343200da', 'bench.state:BenchState', 'cda5fe7a43592156'),  # r1
]
>>>>>>> form
