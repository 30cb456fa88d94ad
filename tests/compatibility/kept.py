"""What this program stored and sent on the day when these files were made.

Members keep their journals for years, and windows of different versions talk to each other. So a
later version must read what an earlier one wrote. The tests here show that it does: each loads a
file that was written by a running program, and compares what comes out with what went in. Whoever
changes a name, a field or a module needs them: some names are a part of what is stored.

A file is never written again: if a test fails, the code is wrong. To keep a new form, add a file:

1. Write it with the program as it is, with a value in every field that is not the default. No file
   names anything of the code: of a message or record it has the bytes, and the test has the values.
2. Put it into `files/`, below 100 KB, as JSON if it is not a database. A database is one file:
   close it, so that nothing is left beside it.
3. Load it in a test, from a copy. Change a byte of the file, and see the test fail.
4. List it in `docs/reference/formats.md`.
"""

import json
from pathlib import Path
from typing import Any

import msgspec

FILES = Path(__file__).parent / "files"


def kept(name: str) -> Any:
    """What a JSON file has."""
    return json.loads((FILES / name).read_text())


def extends(new: Any, old: Any) -> bool:
    """Whether a value is the same, apart from new fields in maps and at the end of arrays.

    An earlier version ignores such fields, so it reads `new` as it reads `old`.
    """
    if isinstance(old, list) and isinstance(new, list):
        return len(new) >= len(old) and all(map(extends, new, old, strict=False))
    if isinstance(old, dict) and isinstance(new, dict):
        return all(name in new and extends(new[name], old[name]) for name in old)
    return bool(new == old)


def extends_msgpack(new: bytes, old: bytes) -> bool:
    return extends(msgspec.msgpack.decode(new), msgspec.msgpack.decode(old))
