"""docs/reference/introducer.md says what the code does."""

import re
from pathlib import Path

import msgspec

from wraft.introducer.limits import Limits
from wraft.introducer.refusals import CLOSE_CODES, Code

DOCUMENT = (Path(__file__).parents[3] / "docs/reference/introducer.md").read_text()


def test_every_code_is_documented_with_its_close_code() -> None:
    rows = re.findall(r"^\| `(\w+)` \| (\d*) ?\| (yes|no) \|", DOCUMENT, re.MULTILINE)
    documented = {code: int(close) if close else None for code, close, _ in rows}
    assert documented == {code.value: CLOSE_CODES.get(code) for code in Code}
    assert all((fatal == "yes") == (close != "") for _, close, fatal in rows)


def test_every_limit_is_documented_with_its_default() -> None:
    section = DOCUMENT.partition("## Limits")[2].partition("\n## ")[0]
    documented = dict(re.findall(r"^\| `(\w+)` \| ([\d.]+) \|", section, re.MULTILINE))
    defaults = {field.name: float(field.default) for field in msgspec.structs.fields(Limits)}
    assert {name: float(value) for name, value in documented.items()} == defaults
