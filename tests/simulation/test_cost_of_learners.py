"""Real members on virtual time: what they cost does not depend on the number of learners."""

import pytest

from benchmarks.members import measure


@pytest.mark.nightly
def test_learners_are_connected_to_the_voters_and_cost_the_same_in_any_cluster() -> None:
    (leader, learner), (_, other) = measure(12, 2.0), measure(24, 2.0)
    assert (leader.links, learner.links, other.links) == (11, 3, 3)
    assert abs(learner.messages - other.messages) < 0.2 * learner.messages
