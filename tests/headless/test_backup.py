"""`wraft backup` and `wraft restore`. tests/docs follows the how-to, which loses all servers."""

from __future__ import annotations

import asyncio
import errno
import json
import os
import shutil
from pathlib import Path

import pytest
from msgspec.structs import replace

from tests.headless.conftest import only_tcp
from tests.headless.processes import TIMEOUT, Cluster, MemberProcess, wraft, wraft_process
from tests.waiting import wait_until
from wraft import coordination
from wraft.coordination import Coordination
from wraft.core import Storage
from wraft.node import Client
from wraft.node._data_directory import BackupFile, read_identity
from wraft.node._errors import ExitCode
from wraft.node._service.messages import PAGE_BYTES
from wraft.transport.common.client_token import ClientToken

pytestmark = only_tcp

STATE = ("--state", "coordination", "--keep-tokens")
RAFFLE = """
from msgspec import Struct
from wraft.core import Context, command

class Raffle(Struct):
    tickets: list[int] = []
    winner: str = ""

    @command
    def draw(self, context: Context) -> list[int]:
        self.tickets.append(context.random.randrange(10**9))
        self.winner = None
        return self.tickets
"""
MIGRATE = """
    @staticmethod
    def migrate(data, version):
        if version < 2:
            data["winner"] = data["winner"] or ""
        return data
"""


def test_an_admin_saves_a_large_state_without_keys_and_restores_it(
    cluster: Cluster, servers: Cluster, tmp_path: Path
) -> None:
    member, file = cluster.running[0], tmp_path / "backup"
    values = {f"large/{number}": str(number) * (PAGE_BYTES // 4) for number in range(10)}

    async def fill() -> None:
        async with Client(Coordination, data_directory=member.directory, timeout=TIMEOUT) as client:
            for key, value in values.items():
                await coordination.Cluster(client).put(key, value)

    asyncio.run(fill())
    reader = tmp_path / "reader.token"
    member.run("token create", "--propose", "--out", reader)
    command = ("backup", file, "--server", cluster.address_of(cluster.running[1]), "--token-file")
    assert wraft(*command, reader).code == ExitCode.PERMISSION_DENIED
    assert not file.exists()
    assert wraft(*command, cluster.token_file).code == ExitCode.DONE
    assert ClientToken(cluster.token).id in cluster.running[1].events("BackupTaken")[0]["by"]
    member.run("delete", "--prefix", "large/")

    assert file.stat().st_mode & 0o777 == 0o600
    for secret in cluster.key, cluster.token.rpartition("_")[2]:
        assert secret.encode() not in file.read_bytes()
        assert bytes.fromhex(secret) not in file.read_bytes()
    restored = servers.member("restored")
    restored.run("restore", file, *STATE, "--alone")
    restored.start()
    server = ("--server", servers.address_of(restored), "--token-file", reader)
    found = json.loads(wraft("get", "--prefix", "large/", "--json", *server).out)
    assert {entry["key"]: entry["value"] for entry in found["entries"]} == values
    restored.run("put", "alone", "yes")


def test_a_state_that_cannot_be_stored_is_restored_and_a_release_repairs_it(
    new_cluster: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def release(source: str) -> None:
        (tmp_path / "raffle.py").write_text(source)
        assert wraft_process("release", state).code == 0

    def draw(member: MemberProcess) -> list[int]:
        return json.loads(member.run("propose", '{"type": "draw"}'))

    state, file = "raffle:Raffle", tmp_path / "backup"
    monkeypatch.chdir(tmp_path)
    release(RAFFLE)
    old, *new = (new_cluster.member(name, state=state) for name in ("old", "a", "b"))
    for member in old, *new:
        member.program = tmp_path
    old.start_alone()
    tickets = draw(old)
    assert "cannot be stored" in old.call("snapshot").error
    old.run("backup", file)
    old.kill()

    restore = wraft_process(
        "restore", file, "--state", state, "--data", new[0].directory, "--alone"
    )
    assert restore.code == 0, restore
    for member in new:
        member.start()
    *restored, added = draw(new[1])
    assert restored == tickets

    release(RAFFLE.replace("None", '""') + MIGRATE)
    for member in new:
        assert member.stop() == 0
        member.start()
    for member in new:
        wait_until(lambda: member.status["state"]["release"] == 2)  # noqa: B023
        assert json.loads(member.run("state")) == {"tickets": [*tickets, added], "winner": ""}
        member.run("snapshot")


def test_a_backup_replaces_no_file_and_leaves_no_partial_one(
    cluster: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    member, file = cluster.running[0], tmp_path / "backup"

    def fail(_: int) -> None:
        assert not file.exists()
        raise OSError(errno.ENOSPC, "No space left on device")

    monkeypatch.setattr(os, "fsync", fail)
    assert "cannot be written: No space left" in member.call("backup", file).error
    assert list(tmp_path.iterdir()) == []

    monkeypatch.setattr(os, "fsync", lambda _: file.write_text("created meanwhile"))
    for error in "cannot be written: File exists", "will not be overwritten":
        refused = member.call("backup", file)
        assert (refused.code, error in refused.error) == (ExitCode.FAILED, True)
        assert list(tmp_path.iterdir()) == [file]
        assert file.read_text() == "created meanwhile"


def test_a_damaged_backup_or_a_used_directory_is_refused(cluster: Cluster, tmp_path: Path) -> None:
    file, directory = tmp_path / "backup", tmp_path / "restored"
    cluster.running[0].run("put", "colour", "crimson")
    cluster.running[0].run("backup", file)
    whole = file.read_bytes()
    for content, error in (
        (b"", "is not a file from"),
        (b'{"colour": "red"}', "is not a file from"),
        (whole[:20], "truncated or damaged"),
        (whole[:-1], "truncated or damaged"),
        (whole.replace(b"crimson", b"scarlet"), "truncated or damaged"),
    ):
        file.write_bytes(content)
        refused = wraft("restore", file, *STATE, "--data", directory)
        assert (refused.code, error in refused.error) == (ExitCode.FAILED, True)
        assert not directory.exists()

    file.write_bytes(whole)
    assert "Writes wait" in wraft("restore", file, *STATE, "--data", directory).out
    before = (directory / "journal.sqlite").read_bytes()
    assert "already contains a member" in wraft("restore", file, *STATE, "--data", directory).error
    assert (directory / "journal.sqlite").read_bytes() == before
    assert "stop it first" in cluster.running[0].call("restore", file, *STATE).error


def test_another_state_or_an_interrupted_restore_does_not_start(
    new_cluster: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def error_of_run(directory: Path, state: str) -> str:
        result = wraft_process("run", "--data", directory, *new_cluster.options, "--state", state)
        assert result.code == ExitCode.FAILED
        return result.error

    async def interrupt(storage: Storage, *_: object, **__: object) -> None:
        await storage.close()
        raise KeyboardInterrupt

    old, file = new_cluster.start_single("old", state="todo"), tmp_path / "backup"
    old.run("propose", '{"type": "add", "id": "0123456789abcdef", "title": "Buy milk"}')
    old.run("backup", file)
    old.kill()
    new = new_cluster.member("new", state="todo")
    assert 'belongs to the app "TodoState"' in new.call("restore", file, *STATE).error
    new.run("restore", file, "--state", "todo")
    error = error_of_run(new.directory, "coordination")
    assert 'the app "TodoState", but this program is "Coordination"' in error
    new.start()
    assert "Buy milk" in new.run("state")

    monkeypatch.setattr("wraft.core.recovery.force_new_cluster", interrupt)
    assert wraft("restore", file, "--state", "todo", "--data", tmp_path / "half").code == 130
    assert "delete the directory and restore again" in error_of_run(tmp_path / "half", "todo")
    monkeypatch.undo()
    shutil.rmtree(tmp_path / "half")
    assert wraft("restore", file, "--state", "todo", "--data", tmp_path / "half").code == 0


def test_a_backup_chooses_no_code_and_controls_no_terminal(
    cluster: Cluster, tmp_path: Path
) -> None:
    genuine, file, directory = tmp_path / "genuine", tmp_path / "forged", tmp_path / "restored"
    cluster.running[0].run("backup", genuine)
    text = "\x1b]0;title\a\x9b2J\nRun this"
    with file.open("wb") as stream:
        replace(BackupFile.read(genuine), state="os:abort", cluster=text, created=text).write(
            stream
        )

    refused = wraft("restore", file, "--data", directory)
    assert (refused.code, "--state" in refused.error) == (ExitCode.USAGE, True)
    assert not directory.exists()
    lines = wraft("restore", file, *STATE, "--data", directory).out.split("\n")
    assert all(line.isprintable() and not line.startswith("Run this") for line in lines)
    identity = read_identity(directory)
    assert identity is not None
    assert identity.state.endswith(":Coordination")
