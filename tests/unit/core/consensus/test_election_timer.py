from tests.unit.core.support import Member
from wraft.core.config import Config


def test_election_timeouts_are_random_within_the_limits() -> None:
    member = Member(config=Config(election_timeout=1.0))
    timeouts = set()
    for _ in range(50):
        member.raft.reset_election_timer()
        timeouts.add(member.raft.election_deadline - member.now)
    assert 1.0 <= min(timeouts) < 1.2
    assert 1.8 < max(timeouts) <= 2.0
