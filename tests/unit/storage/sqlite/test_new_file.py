import asyncio
import os
import stat
import subprocess
import sys
from pathlib import Path

import pytest

from tests.unit.storage.sqlite.support import CLUSTER, files, loaded
from wraft.core import Journal, StorageError
from wraft.storage.sqlite._journal import create_journal


def test_a_new_file_is_private_and_empty(path: Path) -> None:
    create_journal(path, CLUSTER, "anna")
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    assert list(files(path)) == [path.name]
    assert asyncio.run(loaded(path)) == Journal([])


def test_a_missing_directory_is_not_created(path: Path) -> None:
    with pytest.raises(StorageError, match=r"missing .*does not exist.*mounted"):
        create_journal(path.parent / "missing" / "member.db", CLUSTER, "anna")
    assert list(path.parent.iterdir()) == []


@pytest.mark.parametrize("step", ["journal._fill", "os.link"])
def test_a_crash_during_creation_leaves_no_journal(path: Path, step: str) -> None:
    code = (
        f"import os, pathlib, sys\nfrom wraft.storage.sqlite import _journal as journal\n"
        f"{step} = lambda *_: "
        f"os._exit(3)\njournal.create_journal(pathlib.Path(sys.argv[1]), {CLUSTER!r}, 'anna')"
    )
    ended = subprocess.run([sys.executable, "-c", code, path], check=False)
    assert ended.returncode == 3
    assert not path.exists()


def test_a_file_that_another_process_creates_meanwhile_is_not_replaced(
    path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    link = os.link

    def slow_link(draft: Path, name: Path) -> None:
        path.write_bytes(b"the other one")
        link(draft, name)

    monkeypatch.setattr(os, "link", slow_link)
    create_journal(path, CLUSTER, "anna")
    assert files(path) == {path.name: b"the other one"}
