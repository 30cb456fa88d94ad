"""What a leader sends to learners: less than to voters, because there can be many."""

from itertools import pairwise

from tests.unit.core.changes import HEARTBEAT, settled
from tests.unit.core.support import replicated
from wraft.core.config import Config


def test_learners_get_fewer_heartbeats_but_two_in_each_election_timeout() -> None:
    member = settled()
    times = []
    for number in range(20):
        member.accept("b")
        peers = replicated(member.step(after=HEARTBEAT)).keys()
        assert peers >= {"b", "c"}
        if "d" in peers:
            times.append(number * HEARTBEAT)
    assert len(times) <= 5
    longest = max(later - earlier for earlier, later in pairwise(times))
    assert longest <= Config().election_timeout / 2
