"""The tutorial calls this "a whole app in 120 lines"."""

from pathlib import Path

import booking


def test_the_app_has_at_most_120_lines() -> None:
    files = Path(booking.__file__).parent.rglob("*.py")
    lengths = {file.name: len(file.read_text(encoding="utf-8").splitlines()) for file in files}
    assert sum(lengths.values()) <= 120, lengths
