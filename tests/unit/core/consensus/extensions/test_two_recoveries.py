"""Two recoveries or clusters share their terms, but nobody gets a log with parts of both.

The transport proves that entries and chunks belong to the header with which they arrive.
"""

from random import Random

import pytest
from msgspec.structs import replace

from tests.unit.core.consensus.extensions.stored_keeper import ONE, random_term
from tests.unit.core.support import Member, configured
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import HeaderReceived, Input, PeersChanged, Received
from wraft.core._consensus.log import Restored, Snapshot, prepare_snapshot
from wraft.core._consensus.raft import Raft
from wraft.core._types import COMMAND, Entry, next_generation
from wraft.core._wire.messages import AppendEntries, FetchLog, FetchReply, Header, InstallSnapshot

TERM = next_generation(1)
ANN = Header("c", 1, "ann")
OTHERS = {"recovery": Header("c", 1, "bob"), "cluster": Header("d", 1, "ann")}
OLD = replace(Configuration.of("b"), cluster="c")
START = (configured(1, 1, OLD), Entry(2, 1, COMMAND, b"the other recovery has skipped this"))


def rest_of(header: Header) -> tuple[Entry, ...]:
    new = replace(ONE, cluster=header.cluster, generation=1, survivor=header.survivor)
    return (configured(3, TERM, new),)


def chunk_of(snapshot: Snapshot) -> InstallSnapshot:
    encoded = prepare_snapshot(snapshot)
    size = len(encoded.payload)
    return InstallSnapshot(
        TERM, snapshot.index, snapshot.term, size, encoded.digest, 0, encoded.payload
    )


def from_keeper(
    member: Member, header: Header, part: tuple[Entry, ...] | InstallSnapshot, after: int
) -> list[Input]:
    """Return a poll's reply, and then the reply that has this part of the log."""
    poll = FetchReply(TERM, 3, TERM, 3, FetchLog(0), 0)
    request = FetchLog(after, member.raft.config.max_append_bytes)
    reply = replace(poll, request=request, after_term=min(after, 1))
    reply = replace(reply, **{"entries" if isinstance(part, tuple) else "chunk": part})
    return [HeaderReceived("@0", header), Received("@0", poll), Received("@0", reply)]


def newcomer() -> Member:
    member = Member(configuration=None)
    member.step(PeersChanged(frozenset({"@0", "b", "c"})))
    return member


def restart(member: Member) -> None:
    raft = member.raft
    log, stored = raft.log, [write.incarnation for write in member.writes if write.incarnation]
    restored = Restored(
        raft.node_id,
        raft.term,
        entries=list(log.slice(log.first_index, log.last_index + 1)),
        commit_index=raft.commit_index,
        snapshot=raft.snapshot,
        base_index=log.base_index,
        base_term=log.base_term,
        incarnation=stored[-1],
    )
    member.raft = Raft(raft.config, restored, rng=Random(0), now=member.now)


@pytest.mark.parametrize("start", [START, chunk_of(Snapshot(2, 1, 1, OLD, b"state"))])
@pytest.mark.parametrize("second", [ANN, *OTHERS.values()], ids=["same", *OTHERS])
def test_a_download_continues_only_in_its_own_history(
    start: tuple[Entry, ...] | InstallSnapshot, second: Header
) -> None:
    member = newcomer()
    member.step(*from_keeper(member, ANN, start, 0))
    member.step(*from_keeper(member, second, rest_of(second), 2))
    assert member.raft.log.last_index == (3 if second == ANN else 0)


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize("first", ["leader", "keeper"])
@pytest.mark.parametrize("then", ["leader", "snapshot", "keeper"])
@pytest.mark.parametrize("second", [ANN, *OTHERS.values()], ids=["same", *OTHERS])
def test_a_member_with_the_entries_before_one_recovery_takes_no_other(
    first: str, then: str, second: Header, restarts: bool
) -> None:
    member = newcomer()
    if first == "leader":
        member.step(HeaderReceived("b", ANN), Received("b", AppendEntries(TERM, 0, 0, 2, START)))
        member.wait()
    else:
        start = chunk_of(Snapshot(2, 1, 1, replace(ONE, cluster="c"), b"state"))
        member.step(*from_keeper(member, ANN, start, 0))
    assert member.raft.log.last_index == 2
    if restarts:
        restart(member)
    member.step(PeersChanged(frozenset({"@0", "c"})))
    if then == "keeper":
        member.step(*from_keeper(member, second, rest_of(second), 2))
    else:
        snapshot = chunk_of(Snapshot(3, TERM, 3, ONE, b"state"))
        message = AppendEntries(TERM, 2, 1, 3, rest_of(second)) if then == "leader" else snapshot
        member.step(HeaderReceived("c", second), Received("c", message))
    assert member.raft.log.last_index == (3 if second == ANN else 2)


def test_a_keeper_cannot_choose_the_term_of_a_member_that_votes_alone() -> None:
    """It has reported the term just below that of another history's leader."""
    theirs = random_term(3, 5)
    member = Member(configuration=Configuration.of("a"))
    member.raft.become_follower(theirs - 1, None)
    assert member.raft.next_term() > theirs
