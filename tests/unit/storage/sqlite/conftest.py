"""The file that the tests of wraft.storage.sqlite use."""

from pathlib import Path

import pytest


@pytest.fixture
def path(tmp_path: Path) -> Path:
    return tmp_path / "member.db"
