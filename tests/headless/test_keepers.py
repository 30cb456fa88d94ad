"""Processes whose only network is their keepers, each of which is `wraft introducer --keep`."""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from random import Random
from urllib.request import urlopen

import pytest

from tests.headless.processes import MemberProcess, wraft, wraft_process
from tests.headless.writers import writing
from tests.waiting import wait_until
from tools.harness.introducer import IntroducerProcess
from tools.harness.ports import free_ports
from wraft.core import is_keeper
from wraft.node._errors import ExitCode


class KeeperProcess(IntroducerProcess):
    def __init__(self, folder: Path) -> None:
        super().__init__()
        self.folder = folder

    @property
    def url(self) -> str:
        return f"ws://127.0.0.1:{self.port}/keeper/v1"

    def start(self, *options: str) -> None:
        super().start("--keep", str(self.folder), *options)


class Processes:
    def __init__(self, folder: Path) -> None:
        self.keepers: list[KeeperProcess] = []
        self.members: list[MemberProcess] = []
        self._folder = folder
        assert wraft("new", "--kept", "--out", folder / "key").code == 0

    def start_keeper(self, *options: str) -> KeeperProcess:
        self.keepers.append(KeeperProcess(self._folder / f"keeper{len(self.keepers)}"))
        self.keepers[-1].start(*options)
        return self.keepers[-1]

    def start_member(self, name: str, *options: str) -> MemberProcess:
        keepers = [f"--keeper={keeper.url}" for keeper in self.keepers]
        common = ("--key-file", str(self._folder / "key"), "--state", "coordination", *keepers)
        self.members.append(MemberProcess(self._folder / name, *common, *options))
        self.members[-1].start()
        return self.members[-1]


@pytest.fixture
def processes(tmp_path: Path) -> Iterator[Processes]:
    started = Processes(tmp_path)
    yield started
    for process in *started.members, *started.keepers:
        assert isinstance(process, MemberProcess | KeeperProcess)
        process.kill()


def test_processes_that_never_run_together_share_their_data(processes: Processes) -> None:
    keeper = processes.start_keeper()
    ann = processes.start_member("ann")
    ann.run("init")
    ann.run("put", "milk", "a secret of ann")
    ann.kill()

    [port] = free_ports(1)
    bob = processes.start_member("bob", "--metrics-address", f"127.0.0.1:{port}")
    bob.run("wait")
    assert bob.run("get", "milk") == "a secret of ann\n"
    bob.run("put", "eggs", "a secret of bob")
    assert bob.call("init").code == ExitCode.FAILED
    with urlopen(f"http://127.0.0.1:{port}/readyz", timeout=60) as response:
        assert response.status == 200
    assert "1 of 1 keepers here" in bob.run("status")
    assert "  keeper\n" in bob.run("members list")
    findings = bob.call("doctor").out
    assert "ok       cluster" in findings
    assert "has the copy @" in findings
    assert bob.stop() == 0

    ann.start()
    assert ann.run("get", "eggs") == "a secret of bob\n"
    keeper.kill()
    wait_until(lambda: ann.call("status").code == ExitCode.NO_LEADER)
    advice = ann.call("doctor").out
    assert "Start the missing keepers" in advice
    wait_until(lambda: "no keeper was reached" in ann.log)
    stored = b"".join(file.read_bytes() for file in keeper.folder.iterdir())
    assert ann.status["cluster"].encode() in stored  # So a search can find something.
    assert b"secret" not in stored


def test_a_kept_cluster_is_not_initialized_without_a_keeper(processes: Processes) -> None:
    ann = processes.start_member("ann", "--listen", "127.0.0.1:0")
    assert "Run the member with --keeper" in ann.call("init", "--alone").error
    assert not ann.status["voters"]


def test_a_backup_moves_the_data_to_a_key_of_either_kind(
    processes: Processes, tmp_path: Path
) -> None:
    keeper = processes.start_keeper()
    member = processes.start_member("ann", "--listen", "127.0.0.1:0")
    member.run("init")
    member.run("put", "colour", "red")
    for name, is_kept in ("rotated", True), ("devices", False), ("kept", True):
        copies = list(filter(is_keeper, member.status["voters"]))
        backup = tmp_path / f"{name}.backup"
        member.run("backup", backup)
        member.stop()
        (tmp_path / "key").write_text(wraft("new", *["--kept"] * is_kept).out)
        restore = ("restore", backup, "--state", "coordination", "--alone")
        assert wraft(*restore, "--data", tmp_path / name).code == 0
        member = processes.start_member(name)
        wait_until(lambda: member.report["keepers"][0]["connected"])  # noqa: B023  called immediately
        assert ("It has no vote" in member.call("doctor").out) == is_kept
        if is_kept:
            member.run("members keep")
            member.kill()
            member = processes.start_member(f"after-{name}")
        else:
            assert "wraft new --kept" in member.call("members keep").error
        assert member.run("get", "colour", "--timeout", "90") == "red\n"
        for copy in copies:
            assert wraft_process("keeper", "delete", keeper.folder, copy).code == 0
        assert wraft_process("keeper", "list", keeper.folder).out.count("@") == is_kept


def test_one_of_three_keepers_loses_its_disk_and_is_replaced(processes: Processes) -> None:
    first, second, _ = [processes.start_keeper() for _ in range(3)]
    ann, bob = processes.start_member("ann"), processes.start_member("bob")
    ann.run("init")
    with writing([ann, bob]) as writers:
        first.kill()
        writers.wait_for_writes()
        wait_until(lambda: ann.call("status").code == ExitCode.DEGRADED)
        shutil.rmtree(first.folder)
        first.start()
        wait_until(lambda: all(member.report["keepers"][0]["connected"] for member in (ann, bob)))
        assert "It has no vote" in bob.call("doctor").out
        bob.run("members keep")
        second.kill()
        writers.wait_for_writes()
        second.start()


def test_a_forced_cluster_replaces_the_old_copy_only_on_request(processes: Processes) -> None:
    processes.start_keeper()
    ann = processes.start_member("ann")
    ann.run("init")
    ann.run("put", "milk", "1")
    ann.stop()
    forced = ann.call("force-new-cluster", "--yes")
    assert (forced.code, "keep --replace` before" in forced.out + forced.error) == (0, True)
    ann.start()
    wait_until(lambda: ann.status["peers"]["old_copies"])
    assert ann.call("wait", "--timeout", "1").code
    assert "It has no vote" not in ann.call("doctor").out
    assert ann.call("put", "tea", "3", "--timeout", "1").code != ExitCode.DONE
    assert "keep --replace" in " ".join(ann.call("doctor").out.split())
    refused = ann.call("members keep")
    assert (refused.code, "--replace" in refused.error) == (ExitCode.FAILED, True)
    ann.run("members keep", "--replace")
    ann.run("put", "eggs", "2")
    ann.kill()

    bob = processes.start_member("bob")
    assert bob.run("get", "eggs", "--timeout", "90") == "2\n"


@pytest.mark.nightly
def test_a_kept_cluster_is_restored_in_the_documented_order(
    processes: Processes, tmp_path: Path
) -> None:
    processes.start_keeper()
    ann = processes.start_member("ann")
    ann.run("init")
    ann.run("put", "colour", "red")
    ann.run("backup", str(tmp_path / "backup"))
    ann.run("put", "colour", "wrong")
    ann.stop()

    restored = wraft(
        "restore", tmp_path / "backup", "--state", "coordination", "--data", tmp_path / "bob"
    )
    assert "`wraft members keep --replace` before" in restored.out
    bob = processes.start_member("bob")
    bob.run("members keep", "--replace")
    bob.run("put", "size", "1")
    eve = processes.start_member("eve")
    assert eve.run("get", "colour") == "red\n"
    eve.run("put", "size", "2")
    assert bob.run("get", "size") == "2\n"


def test_a_full_copy_is_shown_and_can_be_backed_up(processes: Processes, tmp_path: Path) -> None:
    processes.start_keeper("--keep-copy-bytes", "100000")
    ann = processes.start_member("ann")
    ann.run("init")
    ann.run("put", "large", "x" * 90_000)

    refused = ann.call("put", "more", "x" * 90_000, "--timeout", "60")
    assert refused.code != ExitCode.DONE
    assert "Delete something" in refused.error
    assert int(json.loads(ann.run("state", "--local"))["revision"]) == 1
    wait_until(lambda: "--keep-copy-bytes" in ann.call("doctor").out)
    ann.run("backup", tmp_path / "backup")

    ann.run("delete", "large", "--timeout", "60")
    ann.run("put", "more", "x" * 90_000)


@pytest.mark.nightly
@pytest.mark.parametrize("configurations", [1, 2, 3])
def test_kills_during_the_handover_lose_no_write(processes: Processes, configurations: int) -> None:
    keeper, rng = processes.start_keeper(), Random()
    ann = processes.start_member("ann")
    ann.run("init")
    [copy] = ann.status["voters"]
    ann.stop()
    assert wraft_process("keeper", "delete", keeper.folder, copy).code == 0
    ann.run("force-new-cluster", "--yes", "--alone")
    ann.start()
    both: list[MemberProcess | KeeperProcess] = [ann, keeper]
    with writing([ann]) as writers, ThreadPoolExecutor() as pool:
        seen = {ann.status["configuration"]["index"]}
        change = pool.submit(wraft_process, "members", "keep", "--replace", "--data", ann.directory)
        while len(seen) <= configurations and not change.done():
            seen.add(ann.status["configuration"]["index"])
        victims = rng.sample(both, rng.randint(1, 2))
        for victim in victims:
            victim.kill()
        for victim in victims:
            victim.start()
        print(seen, victims, change.result())
        writers.wait_for_writes()
        ann.run("members keep", "--replace", "--timeout", "90")
    ann.kill()
    state = processes.start_member("eve").run("state", "--timeout", "90")
    assert all(f'"{key}"' in state for key in writers.acknowledged)
