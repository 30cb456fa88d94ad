"""The file of the example keeps what a Storage must keep."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from examples.own_storage.file_storage import FileStorage
from tests.examples.programs import run_readme
from wraft.core.errors import JournalDamaged
from wraft.testing.conformance import StorageConformance


class TestFileStorage(StorageConformance):
    flushes = True

    @pytest.fixture(autouse=True)
    def _new_file(self, tmp_path: Path) -> None:
        self.path = tmp_path / "journal"

    async def open(self) -> FileStorage:
        return FileStorage(self.path)

    async def tear(self) -> None:
        os.truncate(self.path, self.path.stat().st_size - 3)


def test_a_restarted_member_has_what_it_stored() -> None:
    assert run_readme("own_storage").split() == ["None", "red", "blue"]


async def test_a_damaged_length_is_not_taken_for_a_torn_record(tmp_path: Path) -> None:
    storage = FileStorage(path := tmp_path / "journal")
    for record in b"one", b"two":
        storage.append(record, lambda _: None)
    await storage.close()
    path.write_bytes(b"r\1" + path.read_bytes()[2:])
    storage = FileStorage(path)
    with pytest.raises(JournalDamaged):
        await storage.load()
    await storage.close()
