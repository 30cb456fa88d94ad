"""What a leader knows about one peer."""

from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, rule

from wraft.core.consensus.progress import PROBE, REPLICATE, SNAPSHOT, PeerProgress
from wraft.core.consensus.snapshot_chunks import EncodedSnapshot

WIDE = (100, 10_000)


def replicating(*sent: int) -> PeerProgress:
    """A peer that has all up to entry 5, and was sent messages of 10 bytes that end at ``sent``."""
    progress = PeerProgress(6, now=0.0)
    progress.on_accepted(5)
    for last in sent:
        progress.on_sent(last, 10)
    return progress


def state(progress: PeerProgress) -> tuple[object, int, int, int]:
    """Its state, match_index, next_index, and messages in flight."""
    assert progress.inflight_bytes == 10 * progress.inflight_messages
    return (
        progress.state,
        progress.match_index,
        progress.next_index,
        progress.inflight_messages,
    )


# --- PROBE --------------------------------------------------------------------------------------


def test_a_probe_is_one_message_at_a_time() -> None:
    progress = PeerProgress(7, now=0.0)
    assert progress.may_send(*WIDE)
    progress.on_sent(9, 10)
    assert not progress.may_send(*WIDE)
    assert state(progress) == (PROBE, 0, 7, 0)


def test_an_accepted_probe_starts_replication() -> None:
    progress = PeerProgress(7, now=0.0)
    assert progress.on_accepted(3)
    assert state(progress) == (PROBE, 3, 7, 0), "an earlier reply"
    progress.on_sent(9, 10)
    assert progress.on_accepted(9)
    assert state(progress) == (REPLICATE, 9, 10, 0)
    assert progress.may_send(*WIDE)


def test_a_refused_probe_moves_back_to_where_the_logs_may_agree() -> None:
    progress = PeerProgress(9, now=0.0)
    progress.on_sent(9, 10)
    assert progress.on_refused(8, 3)
    assert state(progress) == (PROBE, 0, 4, 0)
    assert progress.may_send(*WIDE)


def test_a_refused_probe_moves_back_but_not_below_match_index() -> None:
    progress = PeerProgress(9, now=0.0)
    assert progress.on_refused(8, 8)
    assert progress.next_index == 8
    progress.on_accepted(5)
    assert progress.on_refused(7, 0)
    assert progress.next_index == 6


def test_a_refusal_of_another_probe_is_ignored() -> None:
    progress = PeerProgress(9, now=0.0)
    progress.on_sent(9, 10)
    for prev in (7, 9):
        assert not progress.on_refused(prev, 0)
    assert state(progress) == (PROBE, 0, 9, 0)
    assert not progress.may_send(*WIDE)


def test_an_unsent_probe_waits() -> None:
    progress = PeerProgress(7, now=0.0)
    progress.on_unsent(7)
    assert state(progress) == (PROBE, 0, 7, 0)
    assert not progress.may_send(*WIDE)


def test_a_peer_that_lost_entries_gets_them_again() -> None:
    progress = replicating()
    progress.probe(6)
    assert progress.on_refused(5, 2)
    assert state(progress) == (PROBE, 2, 3, 0)


def test_a_reset_forgets_what_was_acknowledged() -> None:
    progress = replicating(9)
    progress.sent_commit = 5
    progress.reset(8)
    assert state(progress) == (PROBE, 0, 8, 0)
    assert progress.sent_commit == 0


# --- REPLICATE ----------------------------------------------------------------------------------


def test_messages_are_sent_until_the_window_is_full() -> None:
    progress = replicating(7, 9)
    assert state(progress) == (REPLICATE, 5, 10, 2)
    assert progress.may_send(3, 21)
    assert not progress.may_send(2, 21)
    assert not progress.may_send(3, 20)


def test_a_reply_covers_all_earlier_messages() -> None:
    progress = replicating(6, 7, 9)
    assert progress.on_accepted(7)
    assert state(progress) == (REPLICATE, 7, 10, 1)
    assert not progress.on_accepted(6), "a late reply"
    assert state(progress) == (REPLICATE, 7, 10, 1)


def test_a_late_reply_can_be_above_the_next_probe() -> None:
    progress = replicating(9)
    progress.probe(6)
    assert progress.on_accepted(9)
    assert state(progress) == (REPLICATE, 9, 10, 0)


def test_a_refusal_starts_a_probe() -> None:
    progress = replicating(7, 9)
    assert not progress.on_refused(5, 0), "a late reply"
    assert progress.on_refused(7, 5)
    assert state(progress) == (PROBE, 5, 6, 0)
    assert progress.may_send(*WIDE)


def test_an_unsent_message_is_sent_again_after_the_next_reply() -> None:
    progress = replicating(6, 7, 9)
    progress.on_unsent(7)
    assert state(progress) == (REPLICATE, 5, 7, 1)
    assert not progress.may_send(*WIDE)
    progress.on_accepted(6)
    assert progress.may_send(*WIDE)
    progress.on_sent(9, 10)
    progress.on_unsent(0)  # Any message may be lost.
    assert state(progress) == (REPLICATE, 6, 7, 0)


# --- SNAPSHOT -----------------------------------------------------------------------------------


def receiving() -> PeerProgress:
    progress = replicating(7)
    progress.send_snapshot(EncodedSnapshot(9, 2, b"payload", b"digest"))
    return progress


def test_no_entries_are_sent_with_a_snapshot_and_late_replies_do_not_end_it() -> None:
    progress = receiving()
    assert not progress.may_send(*WIDE)
    assert progress.on_accepted(7)
    assert not progress.on_refused(5, 0)
    progress.on_unsent(6)
    assert state(progress) == (SNAPSHOT, 7, 10, 0)


def test_an_installed_snapshot_starts_replication() -> None:
    progress = receiving()
    assert progress.on_accepted(9)
    assert state(progress) == (REPLICATE, 9, 10, 0)
    assert progress.snapshot is None
    assert progress.may_send(*WIDE)


def test_after_a_reconnect_or_a_reset_the_snapshot_continues() -> None:
    progress = receiving()
    assert progress.snapshot is not None
    progress.snapshot.probes_now = False
    progress.reset(3)
    assert progress.snapshot.probes_now
    assert state(progress) == (SNAPSHOT, 0, 10, 0)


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
        if progress.next_index <= self.last and progress.may_send(3, 50):
            progress.on_sent(data.draw(st.integers(progress.next_index, self.last)), 10)

    @rule(data=st.data())
    def accept(self, data: st.DataObject) -> None:
        match = data.draw(st.integers(0, self.last))
        assert self.progress.on_accepted(match) == (match > self.match)
        self.match = max(match, self.match)

    @rule(prev=st.integers(0, 30), agreement=st.integers(0, 30))
    def refuse(self, prev: int, agreement: int) -> None:
        expected = self.progress.state is PROBE and prev == self.progress.next_index - 1
        self.progress.on_refused(prev, agreement)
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
        assert not self.progress.may_send(*WIDE)

    @invariant()
    def the_invariants_hold(self) -> None:
        current, match_index, next_index, inflight_messages = state(self.progress)
        assert match_index == self.match
        assert 0 <= match_index < next_index <= self.last + 1
        assert inflight_messages <= (0 if current is PROBE else 3)


TestAnyOrder = AnyOrder.TestCase
TestAnyOrder.settings = settings(max_examples=50, stateful_step_count=30)
