"""Parses histories that are drawn as text: one line for each client, with time to the right.

    a  |--put 1--------|     |-get = 2-|
    b          |-put 2 = 1------|

Bars mark the call and the return. An operation without a second bar did not return. One without
`=` has returned None. `cas none 1` expects that there is no value.
"""

import re
from textwrap import dedent

from wraft.testing.linearizability import CompareAndSet, Delete, Get, Operation, Put
from wraft.testing.linearizability._models import KeyValueInput

KeyValueOperation = Operation[KeyValueInput, str | None]


def history(text: str, key: str = "x") -> list[KeyValueOperation]:
    """Return the operations of a diagram."""
    operations: list[KeyValueOperation] = []
    for line in dedent(text).strip().splitlines():
        client = line.split()[0]
        bars = [match.start() for match in re.finditer(r"\|", line)]
        for first, last in zip(bars[::2], [*bars[1::2], None], strict=False):
            words = line[first + 1 : last].replace("-", " ").split()
            wanted, _, output = " ".join(words).partition("=")
            operations.append(
                Operation(
                    client, key, _input(wanted.split(), key), output.strip() or None, first, last
                )
            )
    return operations


def _input(words: list[str], key: str) -> KeyValueInput:
    values = [None if word == "none" else word for word in words[1:]]
    if words[0] == "put":
        return Put(key, words[1])
    if words[0] == "cas":
        return CompareAndSet(key, values[0], words[2])
    return Delete(key) if words[0] == "delete" else Get(key)
