"""A backup of a state that cannot be saved has the last snapshot and the log after it."""

from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from typing import Any
from unittest.mock import patch

import pytest
from msgspec import DecodeError, Struct
from msgspec.structs import replace

from tests.unit.core.cluster import QUICK, A, B, C, node_with
from tests.unit.core.releases import disguise
from tests.waiting import eventually
from wraft.core import Context, Node, OperationRefused, Refused, Viewer, command
from wraft.core._consensus.effects import Proposed
from wraft.core._driver.state.backup_encoding import Backup
from wraft.core._driver.state.backups import check_backup, read_backup
from wraft.core._journal.records import restore
from wraft.core._journal.saved_log import decode_saved_log, encode_saved_log
from wraft.core._types import COMMAND
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core.errors import StateFailed, UnsupportedVersion, WrongApp
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.recovery import force_new_cluster, restore_backup

pytestmark = pytest.mark.anyio

NEW, JOINER = "d" * 16, "e" * 16
SMALL_MESSAGES = replace(QUICK, max_append_bytes=200, snapshot_chunk_bytes=100)


class Player(Struct):
    score: int = 0


class Game(Struct):
    title: str = ""
    total: int = 0
    rolls: list[float] = []
    players: dict[str, Player] = {}
    winner: Player | None = None
    recoveries: int = 0

    @command
    def roll(self, context: Context) -> float:
        self.rolls.append(context.random.random())
        return self.rolls[-1]

    @command
    def roll_later(self, context: Context, seconds: float) -> None:
        context.call_later(seconds, Game.roll)

    @command
    def cheat(self) -> None:
        self.rolls.clear()
        raise Refused("No cheating.")

    @command
    def spoil(self, how: str) -> None:
        if how == "None":
            self.title = None  # type: ignore[assignment]
        elif how == "huge":
            self.total = 2**70
        else:
            self.winner = self.players["ann"] = Player()

    @command
    def reward(self) -> int:
        self.players["ann"].score += 1
        return self.winner.score if self.winner else 0

    @command
    def repair(self) -> None:
        self.title, self.total = "repaired", 0

    def on_forced_recovery(self, forced_at: int) -> None:
        self.recoveries += 1


class UpgradedGame(Game):
    """The same release, whose command has another effect because a library has changed."""

    @command
    def roll(self, context: Context) -> float:
        self.rolls.append(0.5)
        return 0.5


UpgradedGame.__name__ = UpgradedGame.__qualname__ = "Game"


class Fragile:
    def __init__(self) -> None:
        self.words: list[str] = []

    def apply(self, word: str, context: Context) -> list[str]:
        self.words.append(word)
        return list(self.words)

    def snapshot(self) -> bytes:
        return " ".join(self.words).encode("ascii")

    def restore(self, data: bytes) -> None:
        self.words = data.decode().split()


@asynccontextmanager
async def three_games() -> AsyncIterator[list[Node[Game]]]:
    network = MemoryNetwork()
    async with AsyncExitStack() as stack:
        nodes = [
            await stack.enter_async_context(node_with(Game(), name, network, bootstrap=name == A))
            for name in (A, B, C)
        ]
        await eventually(lambda: all(len(node.status().voters) == 3 for node in nodes))
        yield nodes


async def play(node: Node[Game], how: str = "None") -> None:
    """Write every kind of entry, before and after a value that cannot be stored."""
    await node.propose(Game.roll())
    await node.propose(Game.spoil(how))
    with pytest.raises(Refused):
        await node.propose(Game.cheat())
    await node.admin.set_metadata({"name": b"value"})
    count = len(await node.read(lambda game: game.rolls))
    await node.propose(Game.roll_later(0.1))
    await eventually(lambda: len(node.state.rolls) > count)
    for _ in range(10):
        await node.propose(Game.roll())


async def played_backup() -> tuple[bytes, list[float]]:
    async with node_with(Game(), bootstrap=True) as node:
        await play(node)
        await eventually(lambda: is_digest_marked(node))
        return await node.admin.backup(), await rolls_of(node)


async def rolls_of(node: Node[Any]) -> list[float]:
    return await node.read(lambda game: list(game.rolls))


def is_digest_marked(node: Node[Any]) -> bool:
    evidence = node._machine.evidence
    return evidence.digested >= evidence.changed


async def restored(backup: bytes, **options: Any) -> MemoryStorage:
    storage = MemoryStorage()
    await restore_backup(backup, lambda: storage, NEW, **options)
    return storage


@pytest.mark.parametrize("how", ["None", "huge", "shared"])
@pytest.mark.parametrize("has_snapshot", [False, True], ids=["whole log", "after a snapshot"])
@pytest.mark.parametrize("taker", [0, 1], ids=["leader", "follower"])
async def test_the_restored_member_and_a_new_one_have_the_same_state(
    how: str, has_snapshot: bool, taker: int
) -> None:
    async with three_games() as nodes:
        await nodes[0].propose(Game.roll())
        if has_snapshot:
            await nodes[taker].admin.confirm_leader()
            nodes[taker].admin.take_snapshot()
        await play(nodes[2], how)
        backup = await nodes[taker].admin.backup()
        expected = replace(nodes[taker].state, recoveries=1)
    assert read_backup(backup).has_log
    check_backup(backup, Game(), promote=False)

    network = MemoryNetwork()
    async with (
        node_with(Game(), NEW, network, storage=await restored(backup)) as first,
        node_with(Game(), JOINER, network) as joined,
    ):
        for node in first, joined:
            await node.admin.confirm_leader()
            assert node.state == expected
            assert node.admin.metadata == {"name": b"value"}
        last = await joined.propose(Game.roll())
        await eventually(lambda: is_digest_marked(first) and is_digest_marked(joined))
        assert await rolls_of(first) == await rolls_of(joined) == [*expected.rolls, last]


async def test_an_object_in_two_places_is_still_one_object() -> None:
    async with node_with(Game(), bootstrap=True) as node:
        await play(node, "shared")
        backup = await node.admin.backup()
    async with node_with(Game(), NEW, storage=await restored(backup)) as node:
        assert await node.propose(Game.reward()) == 1


async def test_a_state_whose_own_snapshot_raises_is_restored() -> None:
    async with node_with(Fragile(), bootstrap=True) as node:
        await node.propose("cheese")
        node.admin.take_snapshot()
        await node.propose("Käse")
        backup = await node.admin.backup()
    async with node_with(Fragile(), NEW, storage=await restored(backup)) as node:
        assert await node.propose("fromage") == ["cheese", "Käse", "fromage"]


async def test_a_pending_timer_fires_after_the_restore() -> None:
    async with node_with(Game(), bootstrap=True) as node:
        await node.propose_many([Game.spoil("None"), Game.roll_later(30)])
        backup = await node.admin.backup()
    async with node_with(Game(), NEW, storage=await restored(backup)) as node:
        assert await rolls_of(node) == []
        await eventually(lambda: len(node.state.rolls) == 1)


async def test_a_command_that_is_retried_after_the_restore_is_applied_once() -> None:
    async with node_with(Game(), bootstrap=True) as node:
        await node.propose_many([Game.spoil("None"), Game.roll()])
        backup, rolls = await node.admin.backup(), await rolls_of(node)
    entries = decode_saved_log(read_backup(backup).data).entries
    (batch,) = (entry.data for entry in entries if entry.kind == COMMAND)
    async with node_with(Game(), NEW, storage=await restored(backup)) as node:
        await node.admin.confirm_leader()
        node._driver.put(Proposed(1, batch))
        last = await node.propose(Game.roll())
        assert await rolls_of(node) == [*rolls, last]


async def test_observers_are_not_told_again_of_the_replayed_commands() -> None:
    backup, _ = await played_backup()
    node, seen = node_with(Game(), NEW, storage=await restored(backup)), []
    node.observe_applied(lambda _command, result: seen.append(result))
    async with node:
        assert [await node.propose(Game.roll())] == seen


@pytest.mark.parametrize("when", ["during the transfer", "after the replay"])
async def test_a_new_member_that_restarts_halfway_catches_up(when: str) -> None:
    backup, rolls = await played_backup()
    network, storage = MemoryNetwork(), MemoryStorage()
    config = replace(SMALL_MESSAGES, max_inflight_messages=1)
    async with node_with(
        Game(), NEW, network, storage=await restored(backup), config=config
    ) as first:
        rolls += [await first.propose(Game.roll()) for _ in range(100)]
        async with node_with(Game(), JOINER, network, storage=storage, config=config) as joiner:
            raft, send = joiner._driver.raft, network._send

            def is_halfway() -> bool:
                return bool(
                    raft.incoming_offset if when == "during the transfer" else raft.applied_index
                )

            with patch.object(network, "_send", lambda *message: is_halfway() or send(*message)):
                await eventually(is_halfway)
            assert len(joiner.state.rolls) < len(rolls)
            network.disconnect(NEW, JOINER)
        network.connect(NEW, JOINER)
        async with node_with(Game(), JOINER, network, storage=storage, config=config) as joiner:
            assert await rolls_of(joiner) == rolls
            assert joiner.status().cluster == first.status().cluster


async def test_the_restored_cluster_and_the_old_one_stay_separate() -> None:
    network = MemoryNetwork()
    async with node_with(Game(), A, network, bootstrap=True) as old:
        await play(old)
        rolls, storage = await rolls_of(old), await restored(await old.admin.backup())
        network.disconnect(A, JOINER)
        async with (
            node_with(Game(), NEW, network, storage=storage) as new,
            node_with(Game(), JOINER, network) as joined,
        ):
            await joined.admin.confirm_leader()
            network.connect(A, JOINER)
            await eventually(lambda: old.status().peers.other_clusters.keys() == {NEW, JOINER})
            at_old, at_new = await old.propose(Game.roll()), await new.propose(Game.roll())
            assert at_old != at_new
            assert await rolls_of(old) == [*rolls, at_old]
            assert await rolls_of(joined) == [*rolls, at_new]


@pytest.mark.parametrize("keep", [False, True])
async def test_only_tokens_that_are_kept_reach_any_member(keep: bool) -> None:
    async with node_with(Game(), bootstrap=True) as node:
        await node.admin.set_metadata({"token/early": b"revoked secret"})
        node.admin.take_snapshot()
        await play(node)
        await node.admin.set_metadata({"token/early": None, "token/late": b"valid secret"})
        backup = await node.admin.backup()
    assert b"revoked secret" not in backup
    with pytest.raises(OperationRefused, match="keep_tokens=False"):
        await restored(backup)

    network, storages = MemoryNetwork(), [await restored(backup, keep_tokens=keep), MemoryStorage()]
    async with (
        node_with(Game(), NEW, network, storage=storages[0]),
        node_with(Game(), JOINER, network, storage=storages[1]) as joined,
    ):
        await joined.admin.confirm_leader()
        assert ("token/late" in joined.admin.metadata) == keep
    for storage in storages:
        journal = await storage.load()
        assert (b"secret" in b"".join([journal.checkpoint or b"", *journal.records])) == keep


async def test_a_restored_cluster_can_be_backed_up_and_recovered_again() -> None:
    backup, rolls = await played_backup()
    for _ in range(3):
        storage = await restored(backup)
        await force_new_cluster(storage, NEW, others_are_lost=True)
        async with node_with(Game(), NEW, storage=storage) as node:
            rolls.append(await node.propose(Game.roll()))
            backup = await node.admin.backup()
    async with node_with(Game(), NEW, storage=await restored(backup)) as node:
        assert await rolls_of(node) == rolls
        assert node.state.recoveries == 7


async def test_a_cluster_from_an_ordinary_backup_can_be_backed_up_with_its_log() -> None:
    async with node_with(Game(), bootstrap=True) as node:
        await node.propose(Game.roll())
        backup = await node.admin.backup()
    async with node_with(Game(), NEW, storage=await restored(backup)) as node:
        await play(node)
        backup, rolls = await node.admin.backup(), await rolls_of(node)
    async with node_with(Game(), NEW, storage=await restored(backup)) as node:
        assert await rolls_of(node) == rolls


async def test_snapshots_and_ordinary_backups_work_again_once_the_value_is_replaced() -> None:
    backup, rolls = await played_backup()
    storage = await restored(backup)
    async with node_with(Game(), NEW, storage=storage) as node:
        await eventually(lambda: node.status().state.unstorable)
        await node.propose(Game.repair())
        node.admin.take_snapshot()
        assert not read_backup(await node.admin.backup()).has_log
    async with node_with(Game(), NEW, storage=storage) as node:
        assert await rolls_of(node) == rolls


async def test_a_replay_with_another_effect_is_reported_and_can_be_undone_or_accepted() -> None:
    backup, rolls = await played_backup()
    storage = await restored(backup)
    disguise(UpgradedGame, Game)
    async with node_with(UpgradedGame(), NEW, storage=storage) as node:
        error = await eventually(lambda: node.status().state.error)
        assert "does not reproduce the state that was acknowledged" in error
        with pytest.raises(StateFailed):
            await node.admin.backup()
    async with node_with(Game(), NEW, storage=storage) as node:
        assert await rolls_of(node) == rolls

    async with node_with(UpgradedGame(), NEW, storage=await restored(backup)) as node:
        await eventually(lambda: node.status().state.error)
        with pytest.raises(StateFailed, match="cannot be stored"):
            node.admin.take_snapshot(accept_replay=True)
        assert await rolls_of(node) == [0.5] * len(rolls)


async def test_a_viewer_replays_the_log_whatever_it_showed_before() -> None:
    backup, rolls = await played_backup()
    snapshot = restore(await (await restored(backup)).load(), NEW).snapshot
    assert snapshot is not None
    viewer = Viewer(Game())
    for _ in range(2):
        viewer.restore(snapshot)
        assert (viewer.error, viewer.state.rolls) == (None, rolls)


async def test_an_edited_draft_does_not_replay_the_log_of_a_real_backup() -> None:
    class EditedGame(Game):
        note: str = ""

    EditedGame.__name__ = "Game"
    backup, _ = await played_backup()
    with pytest.raises(WrongApp, match="not in a snapshot"):
        async with node_with(EditedGame(), NEW, storage=await restored(backup), draft=True):
            pass


async def test_a_version_that_knows_only_snapshots_cannot_read_it() -> None:
    backup, _ = await played_backup()
    with pytest.raises(DecodeError):
        MsgpackDecoder(Backup).decode(backup)
    with pytest.raises(UnsupportedVersion):
        node_with(Game())._machine.restore(read_backup(backup).data)


async def test_a_damaged_log_is_refused_before_anything_is_written() -> None:
    backup, _ = await played_backup()
    data = read_backup(backup).data
    saved = decode_saved_log(data)
    first, second, *rest = saved.entries
    for damaged in (
        encode_saved_log(replace(saved, entries=(second, first, *rest))),
        data[:20].ljust(len(data), b"\xc1"),
    ):
        storage = MemoryStorage()
        with pytest.raises(UnsupportedVersion, match="the backup's log"):
            await restore_backup(backup.replace(data, damaged), lambda: storage, NEW)  # noqa: B023
        assert not storage.records
