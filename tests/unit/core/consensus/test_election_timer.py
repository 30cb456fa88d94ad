"""The election timer, and how long a leader is heard."""

from tests.unit.core.roles import follower
from tests.unit.core.support import Member
from wraft.core.config import Config
from wraft.core.consensus.configuration import Configuration

of = Configuration.of


def test_election_timeouts_are_random_within_the_limits() -> None:
    member = Member(config=Config(election_timeout=1.0, election_timeout_max=4.0))
    timeouts = set()
    for _ in range(50):
        member.raft.reset_election_timer()
        timeouts.add(member.raft.election_deadline - member.now)
    assert 1.0 <= min(timeouts) < 1.5
    assert 3.5 < max(timeouts) <= 4.0


def test_the_only_voter_does_not_wait_for_a_leader() -> None:
    assert Member(configuration=of("a", "b")).raft.election_deadline == 100.0


def test_a_leader_is_heard_for_an_election_timeout() -> None:
    raft = follower().raft
    assert raft.hears_leader()
    raft.now += Config().election_timeout
    assert not raft.hears_leader()
    assert Member().lead().raft.hears_leader()
