import pytest

from tests.unit.testing.invariants.support import (
    NOTHING,
    FakeMember,
    durable,
    leader,
    log,
)
from wraft.core import Config
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.progress import PeerProgress
from wraft.testing import InvariantViolated
from wraft.testing._invariants.promptness import Promptness

THRIFTY = Config(thrifty_delay=0.005)


def follows(match_index: int, next_index: int) -> PeerProgress:
    progress = PeerProgress(match_index + 1, 0.0)
    progress.on_accepted(match_index)
    if next_index > match_index + 1:
        progress.on_sent(next_index - 1)
    return progress


def leads(
    entries: int, now: float, peers: dict[str, PeerProgress], config: Config = THRIFTY
) -> FakeMember:
    """The leader of term 1 with these peers."""
    configuration = Configuration.of({"a", *peers})
    return leader(
        "a",
        1,
        log=log(*[1] * entries),
        now=now,
        config=config,
        progress=peers,
        configuration=configuration,
    )


def prompt(*steps: FakeMember) -> Promptness:
    invariant = Promptness()
    for step in steps:
        invariant.stepped(step, NOTHING)
    return invariant


def test_a_leader_that_is_not_thrifty_sends_immediately() -> None:
    before = leads(1, 0.0, {"b": follows(1, 2), "c": follows(1, 2)}, Config())
    with pytest.raises(InvariantViolated, match="has not sent entry 2 to c"):
        prompt(before, leads(2, 1.0, {"b": follows(1, 3), "c": follows(1, 2)}, Config()))


def test_a_thrifty_leader_delays_new_entries_for_thrifty_delay_at_most() -> None:
    late = THRIFTY.thrifty_delay
    before = leads(1, 0.0, {"b": follows(1, 2), "c": follows(1, 2)})
    starts = leads(2, 1.0, {"b": follows(1, 3), "c": follows(1, 2)})
    continues = leads(3, 1.0 + late / 2, {"b": follows(2, 4), "c": follows(1, 2)})
    prompt(before, starts, continues)
    prompt(
        before, starts, continues, leads(3, 1.0 + late, {"b": follows(2, 4), "c": follows(1, 4)})
    )
    with pytest.raises(InvariantViolated, match="has not sent entry 2 to c, 0"):
        prompt(
            before,
            starts,
            continues,
            leads(3, 1.0 + late, {"b": follows(2, 4), "c": follows(1, 2)}),
        )


def test_older_entries_are_sent_immediately() -> None:
    before = leads(2, 0.0, {"b": follows(2, 3), "c": follows(1, 3)})
    with pytest.raises(InvariantViolated, match="has not sent entry 2 to c"):
        prompt(before, leads(3, 1.0, {"b": follows(2, 4), "c": follows(1, 2)}))


def test_entries_are_delayed_only_if_a_quorum_has_them() -> None:
    before = leads(1, 0.0, {peer: follows(1, 2) for peer in "bcde"})
    waits = {peer: follows(1, 2) for peer in "cde"}
    with pytest.raises(InvariantViolated, match="of which none are silent"):
        prompt(before, leads(2, 1.0, waits | {"b": follows(1, 3)}))
    prompt(before, leads(2, 1.0, waits | {"b": follows(1, 3), "c": follows(1, 3)}))


def test_a_joint_configuration_needs_both_majorities() -> None:
    peers = {"b": follows(1, 3), "c": follows(1, 2), "d": follows(1, 2), "e": follows(1, 2)}
    joint = leads(2, 1.0, peers)
    joint.configuration = Configuration.of("ade", (), "abc")
    before = leads(1, 0.0, {peer: follows(1, 2) for peer in "bcde"})
    with pytest.raises(InvariantViolated, match="it was sent to b, of which"):
        prompt(before, joint)
    joint.progress["d"] = follows(1, 3)
    prompt(before, joint)


def test_a_probed_peer_does_not_count() -> None:
    lost = PeerProgress(3, 0.0)
    before = leads(1, 0.0, {"b": follows(1, 2), "c": follows(1, 2)})
    with pytest.raises(InvariantViolated, match="it was sent to none, of which"):
        prompt(before, leads(2, 1.0, {"b": lost, "c": follows(1, 2)}))


def test_a_silent_peer_does_not_count() -> None:
    silent = follows(1, 3)
    before = leads(1, 0.0, {"b": follows(1, 2), "c": follows(1, 2)})
    with pytest.raises(InvariantViolated, match="of which b are silent"):
        prompt(
            before,
            leads(2, 1.0, {"b": silent, "c": follows(2, 3)}),
            leads(3, 1.3, {"b": follows(1, 4), "c": follows(2, 3)}),
        )
    prompt(
        before,
        leads(2, 1.0, {"b": silent, "c": follows(2, 3)}),
        leads(3, 1.3, {"b": follows(2, 4), "c": follows(2, 3)}),
    )


def test_a_restart_and_a_new_term_start_again() -> None:
    before = leads(1, 0.0, {"b": follows(1, 2), "c": follows(1, 2)})
    follower = FakeMember()
    invariant = prompt(before, follower)
    invariant.started(follower, durable("a"))
    again = leads(2, 1.0, {"b": follows(1, 2), "c": follows(1, 3)})
    again.term = 2
    with pytest.raises(InvariantViolated, match="has not sent entry 2 to b"):
        invariant.stepped(again, NOTHING)
