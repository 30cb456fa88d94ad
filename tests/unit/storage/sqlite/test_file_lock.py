import os
import subprocess
import sys
from pathlib import Path

import pytest

from wraft.core.errors import StorageInUse
from wraft.storage.sqlite._database import JournalLock


@pytest.fixture
def path(tmp_path: Path) -> Path:
    path = tmp_path / "a file"
    path.write_bytes(b"something")
    return path


def test_the_lock_excludes_other_processes(path: Path) -> None:
    attempt = (
        "import pathlib, sys; from wraft.storage.sqlite._database import JournalLock; "
        "JournalLock(pathlib.Path(sys.argv[1]))"
    )
    lock = JournalLock(path)
    excluded = subprocess.run(
        [sys.executable, "-c", attempt, path], check=False, capture_output=True, text=True
    )
    lock.release()
    assert "StorageInUse" in excluded.stderr
    subprocess.run([sys.executable, "-c", attempt, path], check=True)


def test_links_to_a_locked_file_are_locked(path: Path) -> None:
    lock = JournalLock(path)
    for link in (os.symlink, os.link):
        other = path.with_name(link.__name__)
        link(path, other)
        with pytest.raises(StorageInUse):
            JournalLock(other)
    lock.release()


def test_a_lock_is_valid_while_the_path_leads_to_its_file(path: Path) -> None:
    lock = JournalLock(path)
    assert lock.is_valid()
    content = path.read_bytes()
    path.rename(path.with_name("elsewhere"))
    assert not lock.is_valid()
    path.write_bytes(content)
    assert not lock.is_valid()
    path.with_name("elsewhere").replace(path)
    assert lock.is_valid()
    lock.release()
