"""Extreme values between members and keepers halt neither, except a member with `Diverged`.

A member and a keeper talk to each other, and some values in their messages are replaced.
"""

from collections import Counter
from random import Random
from typing import Any, get_args

import pytest
from msgspec import Struct
from msgspec.structs import astuple

from tests.unit.core.consensus.extensions.stored_keeper import (
    HANDOVER,
    ONE,
    REPLACEMENT,
    THREE,
    StoredKeeper,
    history,
)
from tests.unit.core.support import Member
from wraft.core import Config
from wraft.core._consensus.effects import Output, PeersChanged, Proposed, SnapshotTaken
from wraft.core._consensus.log import Snapshot, can_follow
from wraft.core._keeper import Keeper, KeeperReply, KeeperRequest, MemoryKeeperStorage
from wraft.core._types import MAX_COUNT
from wraft.core._wire.codec import decode_message, encode_message
from wraft.core._wire.messages import Header
from wraft.core.errors import Diverged, MalformedMessage, UnsupportedVersion

CONFIG = Config(max_append_bytes=100, snapshot_chunk_bytes=30, trailing_entries=1)
EXTREMES = (0, 1, 2**28, 2**48, 2**52 - 1, 2**52, 2**62 - 1, MAX_COUNT - 1, MAX_COUNT)


def distorted(value: Any, rng: Random) -> Any:
    """Return the value, with about every twelfth part replaced."""
    changes = rng.random() < 0.08
    if isinstance(value, Struct):
        return type(value)(*(distorted(part, rng) for part in astuple(value)))
    if isinstance(value, tuple):
        parts = tuple(distorted(part, rng) for part in value)
        return rng.choice([(), parts[1:], parts * 2]) if changes else parts
    if not changes or value is None:
        return value
    if isinstance(value, bool):
        return not value
    if isinstance(value, int):
        return rng.choice([rng.choice(EXTREMES), max(value + rng.randint(-3, 3), 0)])
    return rng.choice([value[:0], value[1:], value * 2])


def over_the_wire(message: Any, rng: Random) -> Any:
    """Return what arrives, or None if the codec refuses it."""
    try:
        sent = distorted(message, rng) if rng.random() < 0.3 else message
        return decode_message(encode_message(sent))
    except MalformedMessage, UnsupportedVersion:
        return None


def check_storage(storage: MemoryKeeperStorage) -> None:
    state = storage.state
    log = list(storage.entries_from(state.base_index + 1))
    assert len(log) == len(storage.entries) == state.last_index - state.base_index
    assert can_follow(log, state.base_index, 0)
    assert state.base_index <= state.commit_index <= state.last_index
    assert state.last_term <= state.term
    names = {snapshot.name for snapshot in (state.snapshot, state.incoming) if snapshot}
    assert storage.chunks.keys() == names


def talk(seed: int, seen: Counter[type]) -> None:
    rng = Random(seed)
    configuration = rng.choice([ONE, ONE, THREE, HANDOVER, REPLACEMENT])
    member = Member(rng.choice([(), (1, 1), (3,)]), configuration=configuration, config=CONFIG)
    stored = StoredKeeper(history((2, 3), (4, 3)), configuration, commit=3)
    if rng.random() < 0.5:
        stored.compact(Snapshot(3, 2, 1, configuration, b"state"), chunk_bytes=20)
    keeper, raft = Keeper(overhead=rng.choice([0, 0, 28])), member.raft
    outs: list[Output] = [member.step(PeersChanged(frozenset({"@0"})))]
    for number in range(40):
        requests = [send.message for out in outs for send in out.sends if "@0" in send.to]
        outs = []
        for request in (over_the_wire(request, rng) for request in requests[:8]):
            if isinstance(request, KeeperRequest):
                reply = keeper.answer(stored.storage, "a", Header("c"), request, member.now)
                check_storage(stored.storage)
                if reply is not None and (reply := over_the_wire(reply, rng)):
                    seen.update([type(request), type(reply)])
                    outs.append(member.receive("@0", reply))
        outs.append(member.step(Proposed(number, b"x"), after=rng.choice([0.0, 0.1, 2.0])))
        if raft.applied_index and rng.random() < 0.2:
            outs.append(member.step(SnapshotTaken(raft.applied_index, b"state")))
        assert raft.commit_index <= raft.log.last_index
        assert raft.log.last_term <= raft.term


@pytest.mark.parametrize(
    "seeds", [range(30), pytest.param(range(30, 500), marks=pytest.mark.slow)], ids=["few", "many"]
)
def test_no_extreme_value_halts_a_member_or_a_keeper(seeds: range) -> None:
    seen: Counter[type] = Counter()
    for seed in seeds:
        try:
            talk(seed, seen)
        except Diverged:
            continue
    assert set(seen) == {*get_args(KeeperRequest), *get_args(KeeperReply)}
