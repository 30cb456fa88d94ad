import os
from pathlib import Path

import pytest

from wraft.storage.sqlite.locks import ProcessLock


def test_a_lock_is_held_once_until_it_is_released(tmp_path: Path) -> None:
    lock = ProcessLock(tmp_path / "lock", create=True)
    with pytest.raises(BlockingIOError):
        ProcessLock(tmp_path / "lock")
    lock.release()
    lock.release()
    assert not lock.is_held
    ProcessLock(tmp_path / "lock").release()


def test_a_file_is_only_created_on_request(tmp_path: Path) -> None:
    with pytest.raises(FileNotFoundError):
        ProcessLock(tmp_path / "lock")


def test_a_forked_child_does_not_hold_the_lock_and_cannot_release_it(tmp_path: Path) -> None:
    lock = ProcessLock(tmp_path / "lock", create=True)
    child = os.fork()
    if child == 0:
        held = lock.is_held
        lock.release()
        os._exit(held)
    assert os.waitpid(child, 0)[1] == 0
    with pytest.raises(BlockingIOError):
        ProcessLock(tmp_path / "lock")
    lock.release()
