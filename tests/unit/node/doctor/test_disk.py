"""What `wraft doctor` says about the disk."""

import os
import threading
from pathlib import Path

import pytest

from tests.unit.storage.sqlite.small_disk import occupy, small_disk
from wraft.node._doctor import disk as disk_checks
from wraft.node._doctor.disk import check_disk_speed, check_free_space


def test_a_slow_disk_is_a_problem(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(disk_checks, "SLOW_WRITE", 1e9)
    assert not check_disk_speed(tmp_path).is_problem
    monkeypatch.setattr(disk_checks, "SLOW_WRITE", 0)
    assert check_disk_speed(tmp_path).is_problem
    assert list(tmp_path.iterdir()) == []


def test_a_disk_that_hangs_is_a_problem(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    returns = threading.Event()
    monkeypatch.setattr(os, "fsync", lambda _: returns.wait())
    monkeypatch.setattr(disk_checks, "DISK_TIMEOUT", 0.01)
    finding = check_disk_speed(tmp_path)
    returns.set()
    assert finding.is_problem
    assert "take more than 0.01 s" in finding.text


def test_a_full_disk_is_a_problem(tmp_path: Path) -> None:
    with small_disk(tmp_path / "disk", 2**20) as disk:
        assert "Free some space" in check_free_space(disk).advice
        occupy(disk)
        assert "No space left on device" in check_disk_speed(disk).text
