"""Reads the tables in docs/, to compare them with the code."""

import re
from pathlib import Path

import msgspec
from msgspec import NODEFAULT

DOCS = Path(__file__).resolve().parents[3] / "docs/reference"


def documented(name: str) -> dict[tuple[int, str], list[str]]:
    """Return the fields in the rows `| tag | Name | fields | ...`, by tag and name."""
    rows = re.findall(r"^\| (\d+) \| (\w+) \| ([^|]*) \|", (DOCS / name).read_text(), re.MULTILINE)
    return {(int(tag), title): fields.split(", ") if fields else [] for tag, title, fields in rows}


def tag_of(kind: type[msgspec.Struct]) -> int:
    tag = kind.__struct_config__.tag
    assert isinstance(tag, int)
    return tag


def fields_of(kind: type[msgspec.Struct]) -> list[str]:
    """Return the fields in their encoded order, with their defaults."""
    return [
        field.name if field.default is NODEFAULT else f"{field.name}={field.default!r}"
        for field in msgspec.structs.fields(kind)
    ]
