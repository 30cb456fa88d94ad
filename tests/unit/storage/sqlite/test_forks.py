"""A forked child has no part in its parent's journal, whichever of them lives longer."""

import asyncio
import subprocess
import sys
from pathlib import Path

import pytest

from tests.unit.storage.sqlite import forking_member
from tests.unit.storage.sqlite.support import append, loaded, opened


@pytest.mark.slow
@pytest.mark.parametrize("end", ["closed", "killed"])
@pytest.mark.parametrize("state, records", [("opened", []), ("loaded", [b"record"])])
def test_the_journal_of_a_process_that_ended_is_free_while_its_child_lives(
    tmp_path: Path, state: str, records: list[bytes], end: str
) -> None:
    path = tmp_path / "member.db"
    command = [sys.executable, forking_member.__file__, str(path), state, end]

    async def write_when_the_child_has_ended(process: subprocess.Popen[bytes]) -> None:
        async with opened(path) as storage:
            _, errors = process.communicate()
            assert errors == b""
            assert await append(storage, b"after") is None

    with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        process.wait()
        asyncio.run(write_when_the_child_has_ended(process))
    assert asyncio.run(loaded(path)).records == [*records, b"after"]
