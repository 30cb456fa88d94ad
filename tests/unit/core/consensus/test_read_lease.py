"""How long a leader's read lease holds."""

from wraft.core.config import MAX_LEASE, Config


def test_the_longest_lease_ends_before_the_promise_if_clocks_differ_by_a_tenth() -> None:
    timeout = Config().election_timeout
    assert MAX_LEASE * timeout / 0.95 < timeout / 1.05
