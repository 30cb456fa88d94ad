"""SQLite and PostgreSQL answer as the storage in memory does, which the simulator checks."""

import contextlib
from collections import Counter
from collections.abc import Iterator
from copy import deepcopy
from random import Random

import pytest
from msgspec.structs import replace

from tests.unit.keeper.running import LIMITS
from wraft.core._keeper import Keeper, KeeperRequest, KeeperState, MemoryKeeperStorage
from wraft.core._types import COMMAND, NOOP, Entry
from wraft.core._wire.messages import AppendEntries, FetchLog, Header, InstallSnapshot, RequestVote
from wraft.keeper import DatabaseError, Limits
from wraft.keeper import _stored_copy as copies
from wraft.keeper._group_commit import open_database
from wraft.keeper._stored_copy import COPY_BYTES, ROW_BYTES, RejectionError, StoredCopy, Transaction

ROOMS = (b"a" * 32, b"b" * 32)
HEADER = Header("cluster")


def random_request(rng: Random, model: MemoryKeeperStorage) -> KeeperRequest:
    """Return a request that often fits the stored log, and often just misses it."""
    state = model.state
    term = max(1, state.term + rng.choice([0] * 10 + [-1, 1, 1]))
    index = max(0, state.last_index - rng.choice([0, 0, 0, 1, 2, 5, -1]))
    entry = model.entries.get(index)
    at = entry.term if entry and rng.random() < 0.9 else state.last_term
    match rng.randrange(10):
        case 0:
            return RequestVote(term, index, at, pre=rng.random() < 0.3)
        case 1 | 2:
            after = rng.randrange(state.last_index + 2)
            return FetchLog(after, rng.choice([0, 1, 200, 10**6]), rng.choice([0, 40, 50]))
        case 3 | 4 if state.incoming is not None and rng.random() < 0.8:
            one = state.incoming
            data = rng.randbytes(40)
            return InstallSnapshot(term, one.index, one.term, 120, one.name, one.received, data)
        case 3:
            return InstallSnapshot(term, index, at, 120, rng.randbytes(4), 0, rng.randbytes(40))
    entries = tuple(
        Entry(index + 1 + n, term, COMMAND if n or at == term else NOOP, rng.randbytes(size))
        for n, size in enumerate(rng.choices([0, 1, 30], k=rng.randrange(8)))
    )
    return AppendEntries(term, index, at, max(0, index - 6), entries)


def size_of(model: MemoryKeeperStorage) -> int:
    chunks = (
        2 * len(name) + len(data)
        for name, chunks in model.chunks.items()
        for data in chunks.values()
    )
    return sum(
        ROW_BYTES + size for size in [*chunks, *(len(e.data) for e in model.entries.values())]
    )


def check_same(copy: StoredCopy, model: MemoryKeeperStorage) -> None:
    state = replace(copy.state, size_limit=0, granted_bytes=0)  # The model has no limit.
    assert (state, copy.used_bytes + copy.incoming_bytes) == (model.state, size_of(model))
    first = model.state.base_index + 1
    assert [*copy.entries_from(first)] == [*model.entries_from(first)]
    for name, chunks in model.chunks.items():
        assert {offset: copy.chunk(name, offset) for offset in chunks} == chunks


@pytest.mark.parametrize("copy_bytes", [10**9, 1000])
def test_the_same_requests_get_the_same_replies(
    location: str, copy_bytes: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A request that is refused changes nothing, and neither does a transaction that fails."""
    monkeypatch.setattr(copies, "SMALLEST_RESERVE", 0)
    rng, limits, seen = Random(1), replace(LIMITS, copy_bytes=copy_bytes), Counter[str]()
    models = {room: MemoryKeeperStorage() for room in ROOMS}
    with contextlib.closing(open_database(location)) as database:
        for _ in range(150):
            transaction, before = Transaction(database, limits, ROOMS, today=1), deepcopy(models)
            for room in rng.choices(ROOMS, k=rng.randrange(1, 12)):
                copy = transaction.find(room) or transaction.create(room)
                model, request = deepcopy(models[room]), random_request(rng, models[room])
                expected = Keeper().answer(model, "ann", HEADER, request, 0)
                try:
                    reply = copy.answer(Keeper(), "ann", HEADER, request, 0)
                except RejectionError:
                    seen["refused"] += 1
                else:
                    assert reply == expected
                    seen["snapshots"] += model.state.snapshot != models[room].state.snapshot
                    seen["truncations"] += model.state.last_index < models[room].state.last_index
                    models[room] = model
                check_same(copy, models[room])
            if rng.random() < 0.1:
                database.rollback()
                models = before
            else:
                transaction.commit(rng.randrange(3))

        assert seen["snapshots"] > 10
        assert seen["truncations"] > 0
        assert (seen["refused"] > 10) == (copy_bytes == 1000)
        transaction = Transaction(database, limits, ROOMS, today=1)
        rows = database.execute("SELECT allowance FROM keeper_copies")
        assert transaction.totals() == (2, sum(COPY_BYTES + 2 * row for (row,) in rows))
        for room in ROOMS:
            transaction.delete(room)
        assert transaction.commit(0) == (0, 0)
        for table in "copies", "entries", "chunks":
            assert database.execute(f"SELECT * FROM keeper_{table}") == []


def test_a_copy_expires_only_after_all_its_days_without_a_use(location: str) -> None:
    @contextlib.contextmanager
    def on(day: int, limits: Limits = LIMITS) -> Iterator[Transaction]:
        transaction = Transaction(database, limits, ROOMS, today=day)
        yield transaction
        transaction.commit(0)

    with contextlib.closing(open_database(location)) as database:
        with on(100) as transaction:
            assert [transaction.create(room).state for room in ROOMS] == [KeeperState()] * 2
        with on(130) as transaction:
            assert transaction.find_expired(10) == []
        with on(10_000, replace(LIMITS, days=0)) as transaction:
            assert transaction.find_expired(10) == []
        with on(131) as transaction:
            assert sorted(transaction.find_expired(10)) == [*ROOMS]
            transaction.find(ROOMS[0])  # a member comes in the last moment
        with on(131) as transaction:
            assert [transaction.expire(room) for room in ROOMS] == [False, True]


def test_tables_of_another_version_are_left_alone(location: str) -> None:
    with contextlib.closing(open_database(location)) as database:
        database.execute("UPDATE keeper_version SET version = 99")
    with pytest.raises(DatabaseError, match="have version 99"):
        open_database(location)
