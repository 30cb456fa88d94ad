"""A member in every role, and its whole state for comparisons."""

from collections.abc import Callable
from copy import deepcopy
from typing import Any

import pytest
from msgspec.structs import asdict

from tests.unit.core.support import Member
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.raft import Raft


def follower() -> Member:
    """Return a follower of "b" in term 3."""
    member = Member([1, 1], term=3)
    member.follow()
    return member


def learner() -> Member:
    """Return a learner that follows "b"."""
    member = Member(configuration=Configuration.of("bcd", "a"))
    member.follow()
    return member


ROLES: dict[str, Callable[[], Member]] = {
    "new member": lambda: Member(configuration=None),
    "learner": learner,
    "follower without a leader": lambda: Member([1, 1], term=3),
    "follower": follower,
    "pre-candidate": lambda: Member([1, 1], term=3).become_pre_candidate(),
    "candidate": lambda: Member([1, 1], term=3).become_candidate(),
    "candidate without its own vote": lambda: Member([1, 1], term=3, slow=True).become_candidate(),
    "new leader": lambda: Member([1, 1], term=3).lead(),
    "leader": lambda: Member([1, 1], term=3).lead().settle(),
}

in_every_role = pytest.mark.parametrize("make", ROLES.values(), ids=ROLES.keys())


def whole_state(raft: Raft) -> dict[str, Any]:
    """Return all that a member knows, except the time."""
    ignored = ("rng", "now", "is_routine")
    state = {name: getattr(raft, name) for name in Raft.__slots__ if name not in ignored}
    state |= vars(raft)
    state["log"] = raft.log.slice(raft.log.first_index, raft.log.last_index + 1)
    state["random"] = raft.rng.getstate()
    state["pending_writes"] = _attributes(raft.pending_writes)
    if raft.leadership is not None:
        leadership = state["leadership"] = asdict(raft.leadership)
        progress = raft.leadership.progress
        leadership["progress"] = {peer: _attributes(entry) for peer, entry in progress.items()}
    return deepcopy(state)


def _attributes(item: Any) -> dict[str, Any]:
    return {name: getattr(item, name) for name in item.__slots__}
