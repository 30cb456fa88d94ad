# Written by `wraft release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
APP = 'TodoState'
STATE = 'todo.state:TodoState'
AMENDS = {}
