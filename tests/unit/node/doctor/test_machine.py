"""What `wraft doctor` says about the machine."""

import os
import resource
import subprocess
import threading
from pathlib import Path

import pytest

from tests.unit.storage.sqlite.small_disk import occupy, small_disk
from wraft.node._doctor import environment
from wraft.node._doctor.environment import check_disk_speed, check_free_space, check_open_files


def test_a_slow_disk_is_a_problem(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(environment, "SLOW_WRITE", 1e9)
    assert not check_disk_speed(tmp_path).is_problem
    monkeypatch.setattr(environment, "SLOW_WRITE", 0)
    assert check_disk_speed(tmp_path).is_problem
    assert list(tmp_path.iterdir()) == []


def test_a_disk_that_hangs_is_a_problem(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    returns = threading.Event()
    monkeypatch.setattr(os, "fsync", lambda _: returns.wait())
    monkeypatch.setattr(environment, "DISK_TIMEOUT", 0.01)
    finding = check_disk_speed(tmp_path)
    returns.set()
    assert finding.is_problem
    assert "take more than 0.01 s" in finding.text


def test_a_full_disk_is_a_problem(tmp_path: Path) -> None:
    with small_disk(tmp_path / "disk", 2**20) as disk:
        assert "Free some space" in check_free_space(disk).advice
        occupy(disk)
        assert "No space left on device" in check_disk_speed(disk).text


def test_a_process_that_may_open_few_files_is_a_problem() -> None:
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    with subprocess.Popen(["sleep", "600"]) as process:
        resource.prlimit(process.pid, resource.RLIMIT_NOFILE, (64, most))
        finding = check_open_files(process.pid)
        process.kill()
    assert "may open only 64 files" in finding.text
    assert "ulimit -n" in finding.advice
