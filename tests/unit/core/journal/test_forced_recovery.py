"""A cluster that has lost its majority permanently continues from one survivor."""

import logging
from contextlib import AsyncExitStack

import pytest
from msgspec import Struct
from msgspec.structs import replace

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import A, B, C, items, member, three
from tests.unit.core.rig import command
from tests.unit.core.storages import LossyStorage
from tests.unit.core.support import configured, entry
from tests.waiting import eventually
from wraft.core import Context, Node, NodeId, Role
from wraft.core._consensus.configuration import Configuration
from wraft.core._journal.records import bootstrap_record, first_record
from wraft.core._types import NOOP, Entry, generation_of
from wraft.core._wire.records import Incarnation, Step, decode_record, encode_record
from wraft.core.errors import JournalDamaged, OperationRefused, Removed, StorageFailed, WrongJournal
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.core.recovery import NewCluster, force_new_cluster, has_more_than, log_end, survey

D, E = "d" * 16, "e" * 16


async def recover(storage: MemoryStorage, node_id: NodeId) -> NewCluster:
    return await force_new_cluster(storage, node_id, others_are_lost=True)


def journal(configuration: Configuration, **incarnation: object) -> list[bytes]:
    """Return the records of member A, which knows this configuration."""
    entry = configured(2, 1, replace(configuration, cluster="c1"))
    step = Step(3, 1, None, 0, (entry,), incarnation=Incarnation(**incarnation))  # type: ignore[arg-type]
    return [first_record(A), bootstrap_record(A, "c1"), encode_record(step)]


def stored(records: list[bytes]) -> MemoryStorage:
    storage = MemoryStorage()
    storage.records = records
    return storage


async def storages_of_three() -> list[MemoryStorage]:
    """Return the storages of three voters that have stopped after a command."""
    storages = [MemoryStorage() for _ in range(3)]
    async with three(storages) as members:
        await members[0].propose(KeyValue.put("k", "v"))
        await eventually(lambda: all(items(node) == {"k": "v"} for node in members))
    return storages


# --- survey -------------------------------------------------------------------------------------


async def test_a_survey_shows_what_would_be_recovered_and_changes_nothing() -> None:
    *_, storage = await storages_of_three()
    records = list(storage.records)
    survivor = await survey(storage, C)
    assert (survivor.node_id, survivor.voters, survivor.gone) == (C, (A, B, C), (A, B))
    assert storage.records == records
    recovery = await recover(storage, C)
    assert (recovery.last_index, recovery.gone) == (survivor.last_index, survivor.gone)
    assert recovery.not_known_committed == survivor.last_index - survivor.known_committed


async def test_a_survey_shows_that_a_survivor_may_have_lost_records() -> None:
    storage = LossyStorage()
    storage.records = journal(Configuration.of([A, B]))
    storage.unclean_shutdown = True
    for _ in range(2):
        assert (await survey(storage, A)).recovering


# --- recover ------------------------------------------------------------------------------------


async def test_the_survivor_keeps_its_data_and_new_members_join(
    caplog: pytest.LogCaptureFixture,
) -> None:
    *_, storage = await storages_of_three()
    with caplog.at_level(logging.WARNING, logger="wraft.core"):
        recovery = await recover(storage, C)
    assert f"member {C} is the only voter of generation 1" in caplog.text
    assert (recovery.node_id, recovery.generation, recovery.gone) == (C, 1, (A, B))
    network = MemoryNetwork()
    async with member(C, storage=storage, network=network) as survivor:
        assert await survivor.propose(KeyValue.put("k", "w")) == "v"
        assert (survivor.status().voters, generation_of(survivor.status().term)) == ((C,), 1)
        async with member(D, network=network) as d, member(E, network=network):
            await eventually(lambda: len(survivor.status().voters) == 3)
            await eventually(lambda: items(d) == {"k": "w"})


async def test_a_recovery_must_be_confirmed() -> None:
    storage = stored(journal(Configuration.of([A, B])))
    with pytest.raises(OperationRefused, match="others_are_lost=True"):
        await force_new_cluster(storage, A, others_are_lost=False)
    assert len(storage.records) == 3


@pytest.mark.parametrize(
    "records,error",
    [
        ([], "was never in a cluster"),
        ([first_record(A)], "was never in a cluster"),
        (journal(replace(Configuration.of([B, C]), tombstones=(A,))), "was removed"),
    ],
)
async def test_without_need_or_right_nothing_is_changed(records: list[bytes], error: str) -> None:
    storage = stored(list(records))
    with pytest.raises(OperationRefused, match=error):
        await recover(storage, A)
    assert storage.records == records


async def test_a_journal_that_cannot_be_used_is_an_error() -> None:
    records = journal(Configuration.of([A, B]))
    with pytest.raises(JournalDamaged):
        await recover(stored([b"damaged", *records[1:]]), A)
    with pytest.raises(WrongJournal):
        await recover(stored(records), B)
    full = stored(records)
    full.quota = full.size
    with pytest.raises(StorageFailed, match="refused a record"):
        await recover(full, A)


async def test_an_incomplete_last_record_is_replaced() -> None:
    storage = stored([*journal(Configuration.of([A, B])), b"incomplete"])
    storage.may_tear = True
    await recover(storage, A)
    async with member(A, storage=storage) as survivor:
        await eventually(lambda: survivor.status().role is Role.LEADER)


async def test_each_recovery_has_the_next_generation() -> None:
    storage = stored(journal(Configuration.of([A, B])))
    assert (await recover(storage, A)).generation == 1
    network, joined = MemoryNetwork(), MemoryStorage()
    async with (
        member(A, storage=storage, network=network) as survivor,
        member(D, storage=joined, network=network),
        member(E, network=network),
    ):
        await eventually(lambda: len(survivor.status().voters) == 3)
        await eventually(lambda: survivor.status().configuration.settled)
        await survivor.propose(KeyValue.put("k", "w"))
    recovery = await recover(joined, D)
    assert (recovery.generation, recovery.gone) == (2, (A, E))


async def test_a_recovering_voter_can_be_the_survivor() -> None:
    storage = LossyStorage()
    storage.records = journal(Configuration.of([A], [B]))
    storage.unclean_shutdown = True
    assert (await recover(storage, A)).gone == (B,)
    async with member(A, storage=storage) as survivor:
        await eventually(lambda: survivor.status().role is Role.LEADER)
        assert not survivor.status().recovering


async def test_the_survivor_is_newer_than_any_other_copy_of_its_journal() -> None:
    """Otherwise an old member that remembers a later start would stop it as a clone."""
    incarnation = {"memory_epoch": 2, "recovering": True, "start": 7, "nonces": ("a",)}
    storage = stored(journal(Configuration.of([A, B]), superseded=True, **incarnation))
    await recover(storage, A)
    last = decode_record(storage.records[-1])
    assert isinstance(last, Step)
    assert last.incarnation == Incarnation(2, False, 3, start=1_000_007)


# --- the old members ----------------------------------------------------------------------------


async def test_old_members_that_meet_the_new_cluster_are_removed() -> None:
    a, b, c = await storages_of_three()
    await recover(c, C)
    network = MemoryNetwork()
    links = [(old, new) for old in (A, B) for new in (C, D, E)]
    async with AsyncExitStack() as stack:
        survivor, d, e = [
            await stack.enter_async_context(member(name, storage=storage, network=network))
            for name, storage in ((C, c), (D, MemoryStorage()), (E, MemoryStorage()))
        ]
        await eventually(lambda: len(survivor.status().voters) == 3)
        await survivor.propose(KeyValue.put("k", "new"))
        for old, new in links:
            network.disconnect(old, new)
        olds = [
            await stack.enter_async_context(member(name, storage=storage, network=network))
            for name, storage in ((A, a), (B, b))
        ]
        # They still have a majority of the old cluster.
        await olds[0].propose(KeyValue.put("k", "old"))
        for old, new in links:
            network.connect(old, new)
        await eventually(lambda: all(old.status().stopped_by(Removed) for old in olds))
        assert await d.propose(KeyValue.put("k", "newer")) == "new"
        await eventually(lambda: items(survivor) == items(e) == {"k": "newer"})


# --- skipping entries ---------------------------------------------------------------------------


def stuck_journal(*data: bytes) -> MemoryStorage:
    """Return the storage of A, the only voter, with committed commands from entry 2 on."""
    entries = tuple(entry(index, 1, payload) for index, payload in enumerate(data, 2))
    step = Step(3, 1, None, 0, entries, commit_index=entries[-1].index)
    return stored([first_record(A), bootstrap_record(A, "c1"), encode_record(step)])


async def skip(storage: MemoryStorage, *indexes: int) -> None:
    await force_new_cluster(storage, A, others_are_lost=True, skip=indexes)


async def test_skipped_entries_are_applied_by_nobody_also_if_they_are_repeated() -> None:
    bad = command("c", 2, "bad")
    storage = stuck_journal(command("c", 1, "k"), bad, b"unreadable", bad, command("c", 3, "later"))
    assert list((await survey(storage, A, skip=[4, 3])).skipped) == [3, 4]
    await skip(storage, 4, 3)
    network = MemoryNetwork()
    async with (
        member(A, storage=storage, network=network) as survivor,
        member(D, network=network) as new,
    ):
        await new.propose(KeyValue.put("new", "v"))
        await eventually(lambda: items(survivor) == items(new))
        assert list(items(new)) == ["k", "later", "new"]


class Ring(Struct, tag=True):
    pass


class Alarm(Struct):
    count: int = 0

    def apply(self, command: Ring | bool, context: Context) -> int:
        if isinstance(command, Ring):
            raise RecursionError
        if command:
            context.call_at(context.now, Ring)
        self.count += 1
        return self.count


async def test_a_timer_that_cannot_be_applied_is_skipped() -> None:
    storage = MemoryStorage()

    def start() -> Node[Alarm]:
        transport = MemoryNetwork().transport()
        return Node(Alarm(), node_id=A, storage=storage, transport=transport, bootstrap=True)

    async with start() as node:
        await node.propose(True)
        await eventually(lambda: node.status().state.stuck_entry > 0)
        stuck = node.status().state.stuck_entry
    await skip(storage, stuck)
    async with start() as node:
        assert await node.propose(False) == 2


async def test_the_end_of_a_log_is_not_that_of_its_forcing() -> None:
    storage = stuck_journal(command("c", 1, "k"), command("c", 2, "l"))
    for index in (2, 2, 3):
        await skip(storage, index)
        assert await log_end(storage, A) == (1, 3)


@pytest.mark.parametrize(
    "index, why", [(0, "no entry 0"), (1, "has no commands"), (3, "its last one is 2")]
)
async def test_only_an_entry_with_commands_is_skipped(index: int, why: str) -> None:
    storage = stuck_journal(command("c", 1, "k"))
    records = list(storage.records)
    with pytest.raises(OperationRefused, match=why):
        await skip(storage, 2, index)
    assert storage.records == records


async def test_an_entry_in_a_snapshot_cannot_be_skipped() -> None:
    storage = stuck_journal(command("c", 1, "k"))
    async with member(A, storage=storage) as node:
        await node.propose(KeyValue.put("l", "v"))
        node.admin.take_snapshot()
    with pytest.raises(OperationRefused, match="entry 2 is applied in the snapshot"):
        await skip(storage, 2)


@pytest.mark.parametrize(
    "survivor, has_more",
    [
        ((1, 2), True),
        ((1, 3), False),  # All that follows is a NOOP.
        ((1, 9), False),
        ((2, 3), True),  # Its entry 3 is another one, and term 3 may have committed this one.
        ((3, 4), False),
        ((4, 2), False),
    ],
)
async def test_a_member_knows_whether_a_survivor_may_lack_its_commands(
    survivor: tuple[int, int], has_more: bool
) -> None:
    storage = stuck_journal(command("c", 1, "k"), command("c", 2, "l"))
    storage.records.append(encode_record(Step(4, 3, None, 0, (Entry(4, 3, NOOP, b""),))))
    assert await has_more_than(storage, A, survivor) is has_more
