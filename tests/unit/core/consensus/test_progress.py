"""What a leader knows about one peer."""

from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, rule

from wraft.core._consensus.log import EncodedSnapshot
from wraft.core._consensus.progress import PROBE, REPLICATE, SNAPSHOT, PeerProgress

WIDE = 100


def replicating(*sent: int) -> PeerProgress:
    """A peer that has all up to entry 5, and was sent messages of 10 bytes that end at `sent`."""
    progress = PeerProgress(6, now=0.0)
    progress.on_accepted(5)
    for last in sent:
        progress.on_sent(last)
    return progress


def state(progress: PeerProgress) -> tuple[object, int, int, int]:
    """Its state, match_index, next_index, and messages in flight."""
    return (
        progress.state,
        progress.match_index,
        progress.next_index,
        progress.inflight_messages,
    )


# --- PROBE --------------------------------------------------------------------------------------


def test_a_refused_probe_moves_back_but_not_below_match_index() -> None:
    progress = PeerProgress(9, now=0.0)
    assert progress.on_rejected(8, 8)
    assert progress.next_index == 8
    progress.on_accepted(5)
    assert progress.on_rejected(7, 0)
    assert progress.next_index == 6


def test_a_refusal_of_another_probe_is_ignored() -> None:
    progress = PeerProgress(9, now=0.0)
    progress.on_sent(9)
    for prev in (7, 9):
        assert not progress.on_rejected(prev, 0)
    assert state(progress) == (PROBE, 0, 9, 0)
    assert not progress.may_send(WIDE)


def test_a_peer_that_lost_entries_gets_them_again() -> None:
    progress = replicating()
    progress.probe(6)
    assert progress.on_rejected(5, 2)
    assert state(progress) == (PROBE, 2, 3, 0)


# --- REPLICATE ----------------------------------------------------------------------------------


def test_a_late_reply_can_be_above_the_next_probe() -> None:
    progress = replicating(9)
    progress.probe(6)
    assert progress.on_accepted(9)
    assert state(progress) == (REPLICATE, 9, 10, 0)


# --- SNAPSHOT -----------------------------------------------------------------------------------


def receiving() -> PeerProgress:
    progress = replicating(7)
    progress.send_snapshot(EncodedSnapshot(9, 2, b"payload", b"digest"))
    return progress


def test_no_entries_are_sent_with_a_snapshot_and_late_replies_do_not_end_it() -> None:
    progress = receiving()
    assert not progress.may_send(WIDE)
    assert progress.on_accepted(7)
    assert not progress.on_rejected(5, 0)
    progress.on_unsent(6)
    assert state(progress) == (SNAPSHOT, 7, 10, 0)


class AnyOrder(RuleBasedStateMachine):
    """The invariants hold for messages and replies in any order."""

    def __init__(self) -> None:
        super().__init__()
        self.last = 5
        self.progress = PeerProgress(5, now=0.0)
        self.match = 0

    @rule(count=st.integers(1, 4))
    def append(self, count: int) -> None:
        self.last += count

    @rule(data=st.data())
    def send(self, data: st.DataObject) -> None:
        progress = self.progress
        if progress.next_index <= self.last and progress.may_send(3):
            progress.on_sent(data.draw(st.integers(progress.next_index, self.last)))

    @rule(data=st.data())
    def accept(self, data: st.DataObject) -> None:
        match = data.draw(st.integers(0, self.last))
        assert self.progress.on_accepted(match) == (match > self.match)
        self.match = max(match, self.match)

    @rule(prev=st.integers(0, 30), agreement=st.integers(0, 30))
    def refuse(self, prev: int, agreement: int) -> None:
        expected = self.progress.state is PROBE and prev == self.progress.next_index - 1
        self.progress.on_rejected(prev, agreement)
        if expected and 0 < prev <= self.match:
            self.match = min(prev - 1, agreement)

    @rule()
    def reconnect(self) -> None:
        self.progress.probe(self.progress.match_index + 1)

    @rule(next_index=st.integers(0, 30))
    def fail_to_send(self, next_index: int) -> None:
        before = self.progress.next_index
        self.progress.on_unsent(next_index)
        assert self.progress.next_index <= before
        assert not self.progress.may_send(WIDE)

    @invariant()
    def the_invariants_hold(self) -> None:
        current, match_index, next_index, inflight_messages = state(self.progress)
        assert match_index == self.match
        assert 0 <= match_index < next_index <= self.last + 1
        assert inflight_messages <= (0 if current is PROBE else 3)


TestAnyOrder = AnyOrder.TestCase
TestAnyOrder.settings = settings(max_examples=50, stateful_step_count=30)
