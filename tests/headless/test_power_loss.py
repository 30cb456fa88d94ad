"""Whatever a command has reported as done survives a power loss.

An ext4 image is shut down without a flush, which discards everything that was not fsynced.
"""

import fcntl
import os
import struct
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.headless.processes import MemberProcess, wraft
from tests.headless.writers import writing
from tools.harness.introducer import IntroducerProcess
from tools.harness.ports import free_ports

pytestmark = pytest.mark.nightly

EXT4_IOC_SHUTDOWN = 0x8004587D
NO_LOG_FLUSH = struct.pack("I", 2)


def mount(disk: Path) -> None:
    subprocess.run(["mount", "-o", "loop,commit=600", f"{disk}.img", disk], check=True)


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[Path]:
    if os.geteuid() or not Path("/dev/loop-control").exists():
        pytest.skip("only root can mount an image, where the system allows it")
    (disk := tmp_path / "disk").mkdir()
    subprocess.run(["mkfs.ext4", "-q", f"{disk}.img", "256M"], check=True)
    mount(disk)
    yield disk
    subprocess.run(["umount", "--lazy", disk], check=True)


def cut_power(disk: Path, *processes: MemberProcess | IntroducerProcess) -> None:
    # First, because an fsync that races with the shutdown can succeed without storing anything.
    for process in processes:
        process.kill()
    (control := disk / "unsynced").write_text("lost")
    with control.open() as file:
        fcntl.ioctl(file, EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH)
    subprocess.run(["umount", disk], check=True)
    mount(disk)
    assert not control.exists() or not control.read_text().strip("\0"), "the cut must lose data"
    control.unlink(missing_ok=True)


def test_a_member_and_its_files_survive_a_power_loss(disk: Path, tmp_path: Path) -> None:
    def check(file: Path) -> None:
        content = file.read_bytes()
        cut_power(disk, member)
        assert file.read_bytes() == content != b""
        member.start()

    options = ("--state=coordination", f"--listen=127.0.0.1:{free_ports(1)[0]}")
    (tmp_path / "member").symlink_to(disk)  # Its log stays outside.
    member = MemberProcess(tmp_path / "member", "--key-file", disk / "key", *options)
    with ExitStack() as stack:
        stack.callback(member.kill)
        wraft("new", "--out", disk / "key")
        check(disk / "key")
        member.init(alone=True)
        member.run("token create", "--admin", "--out", disk / "token")
        check(disk / "token")
        member.run("backup", disk / "backup")
        check(disk / "backup")
        member.run("put", "milk", "2")
        check(disk / "member.json")
        assert member.run("get", "milk") == "2\n"


def test_a_keeper_survives_a_power_loss(disk: Path, tmp_path: Path) -> None:
    def newcomer(name: str) -> MemberProcess:
        keeper.start("--keep", str(disk / "copies"))
        options = ("--state=coordination", f"--keeper=ws://127.0.0.1:{keeper.port}/keeper/v1")
        member = MemberProcess(tmp_path / name, "--key-file", tmp_path / "key", *options)
        stack.callback(member.kill)
        member.start()
        return member

    wraft("new", "--kept", "--out", tmp_path / "key")
    with ExitStack() as stack:
        stack.callback((keeper := IntroducerProcess()).kill)
        members = [newcomer("ann")]
        members[0].run("init")
        with writing(members) as writers:
            for name in "bob", "cem", "dan":
                cut_power(disk, keeper, members[0])
                members[0] = newcomer(name)
                writers.wait_for_writes()
