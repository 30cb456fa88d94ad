"""Voters promise a leader with a read lease not to vote for an election timeout.

``test_read_lease.py`` and ``consensus/test_read_index.py`` have the leader's part.
"""

from collections.abc import Callable

import pytest
from msgspec.structs import replace

from tests.unit.core.support import Member, request_vote, sent
from wraft.core.config import Config
from wraft.core.wire.messages import AppendReply, VoteReply

CONFIG = Config(read_lease=0.9, election_timeout_max=9.0)
PROMISE = CONFIG.election_timeout


def restarted(config: Config = CONFIG) -> Member:
    """Return a voter that may have heard a leader just before its restart."""
    return Member([1, 1], term=3, config=config)


def following(config: Config = CONFIG) -> Member:
    """Return a voter that hears its leader."""
    member = restarted(config)
    member.now += 0.9 * PROMISE
    member.follow()
    return member


def in_a_newer_term(config: Config = CONFIG) -> Member:
    """Return a voter that heard its leader, and then another member with a newer term."""
    member = following(config)
    member.receive("c", AppendReply(4, False, 0))
    return member


def votes(member: Member, *, newer_by: int = 1, pre: bool = False, transfer: bool = False) -> bool:
    """Whether the member votes for "c"."""
    request = request_vote(member.raft, newer_by=newer_by, pre=pre)
    request = replace(request, transfer=transfer)
    return any(reply.granted for reply in sent(member.receive("c", request), VoteReply))


in_each_case = pytest.mark.parametrize("make", [restarted, following, in_a_newer_term])


@in_each_case
@pytest.mark.parametrize("pre", [False, True], ids=["vote", "pre-vote"])
def test_a_voter_votes_after_an_election_timeout(make: Callable[[], Member], pre: bool) -> None:
    member = make()
    start = member.now
    for after in (0.0, PROMISE - 0.001):
        member.now = start + after
        assert not votes(member, pre=pre)
    member.now = start + PROMISE
    assert votes(member, pre=pre)


@in_each_case
def test_a_voter_does_not_campaign_earlier(make: Callable[[], Member]) -> None:
    member = make()
    assert member.raft.election_deadline >= member.now + PROMISE


def test_the_promise_includes_the_present_term() -> None:
    member = in_a_newer_term()
    assert not votes(member, newer_by=0)
    assert votes(member, newer_by=0, transfer=True)
    assert votes(member, newer_by=0), "a repeated vote is no new one"


@pytest.mark.parametrize("make", [restarted, in_a_newer_term])
def test_without_read_leases_nobody_waits(make: Callable[[Config], Member]) -> None:
    assert votes(make(Config()))
