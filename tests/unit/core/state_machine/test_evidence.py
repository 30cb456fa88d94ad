"""What the log's marks say about a member's state."""

import pytest

from wraft.core._release import Runtime
from wraft.core._state_machine.evidence import (
    Author,
    Evidence,
    Mark,
    decode_mark,
    encode_mark,
    last_digest_mark,
)
from wraft.core._types import NOOP, Entry

OLD, NEW_LIBRARY, NEW_PYTHON = Runtime(0, 0), Runtime(1, 0), Runtime(0, 1)


class Replay:
    """A member that applies a log whose first leader has the runtime `OLD`."""

    def __init__(self, own):
        self.own = own
        self.evidence = Evidence()
        self.index = self.term = 0
        self.elect(OLD)

    def elect(self, runtime):
        self.term += 1
        self.noop(encode_mark(Mark(Author(runtime, has_digests=True))))

    def command(self, *, fails=False):
        self.evidence.changed = self.index = self.index + 1
        if fails:
            self.evidence.failures.append((self.index, self.index))

    def mark(self, runtime=OLD, digest=b"", own_digest=None):
        """Apply a mark which says that no command has failed."""
        mark = Mark(Author(runtime, has_digests=True), self.evidence.marked, self.index, 0, digest)
        self.noop(encode_mark(mark), own_digest and (self.index, own_digest))

    def noop(self, data, digest=None):
        self.index += 1
        self.evidence.on_noop(Entry(self.index, self.term, NOOP, data), self.own, digest)


@pytest.mark.parametrize(
    "data", [b"", b"\x02later", b"\x01\xc1", encode_mark(Mark(Author(OLD), 0, 5, 0, b"digest"))]
)
def test_an_unreadable_mark_or_one_for_later_entries_counts_as_none(data):
    entry = Entry(5, 1, NOOP, data)
    assert decode_mark(entry) is None
    assert last_digest_mark([entry]) is None


def test_a_failure_that_the_mark_lacks_is_a_difference_until_a_digest_matches():
    replay = Replay(NEW_LIBRARY)
    replay.command(fails=True)
    replay.mark()
    assert replay.evidence.difference == (2, 2)
    replay.mark()
    assert replay.evidence.suspect_since == 3
    replay.mark(digest=b"formsame", own_digest=b"formsame")
    assert not replay.evidence.suspect_since


@pytest.mark.parametrize("own, differs", [(b"formother", True), (b"FORMother", False)])
def test_digests_are_compared_only_if_the_states_have_the_same_fields(own, differs):
    replay = Replay(OLD)
    replay.command()
    replay.mark(digest=b"formsame", own_digest=own)
    assert bool(replay.evidence.difference) == differs


@pytest.mark.parametrize(
    "own, fails, is_in_doubt",
    [
        (OLD, True, False),
        (NEW_PYTHON, False, False),
        (NEW_PYTHON, True, True),
        (NEW_LIBRARY, False, True),
    ],
)
def test_unmarked_commands_of_another_runtime_raise_a_doubt(own, fails, is_in_doubt):
    replay = Replay(own)
    replay.command(fails=fails)
    replay.elect(own)
    assert bool(replay.evidence.suspect_since) == is_in_doubt
    replay.evidence.accept()
    replay.elect(own)
    assert not replay.evidence.suspect_since


def test_a_leader_that_never_marked_raises_no_doubt_in_the_earlier_runtime():
    replay = Replay(OLD)
    replay.command()
    replay.elect(NEW_LIBRARY)
    replay.command(fails=True)
    replay.elect(OLD)
    assert not replay.evidence.suspect_since


def test_a_first_mark_makes_its_leader_the_author_of_the_commands_that_it_covers():
    replay = Replay(OLD)
    replay.elect(NEW_LIBRARY)
    replay.command()
    replay.mark(NEW_LIBRARY)
    replay.elect(OLD)
    assert replay.evidence.suspect_since


def test_a_digest_of_the_earlier_runtimes_commands_leaves_no_doubt_about_the_later_ones():
    replay = Replay(OLD)
    replay.elect(NEW_LIBRARY)
    replay.command()
    replay.evidence.note_runtime(OLD)  # A snapshot, and then an upgrade.
    replay.own, first = NEW_LIBRARY, replay.index
    replay.command()
    mark = Mark(Author(NEW_LIBRARY, has_digests=True), replay.evidence.marked, first, 0, b"same")
    replay.noop(encode_mark(mark), (first, b"same"))
    replay.mark(NEW_LIBRARY)
    replay.elect(NEW_LIBRARY)
    assert not replay.evidence.suspect_since


def test_accepted_values_no_longer_await_their_author():
    replay = Replay(OLD)
    replay.elect(NEW_LIBRARY)
    replay.command()
    replay.evidence.note_runtime(OLD)
    assert replay.evidence.awaits_author
    replay.evidence.accept()
    assert not replay.evidence.awaits_author


@pytest.mark.parametrize("own, is_in_doubt", [(OLD, True), (NEW_LIBRARY, False)])
def test_a_snapshot_that_names_no_runtime_counts_as_computed_by_its_member(own, is_in_doubt):
    replay = Replay(own)
    replay.elect(NEW_LIBRARY)
    replay.command()
    replay.evidence.note_runtime(own)
    replay.evidence.undecided_runtimes.clear()
    replay.mark(NEW_LIBRARY)
    replay.elect(OLD)
    assert bool(replay.evidence.suspect_since) == is_in_doubt


def test_a_success_is_final_only_with_its_authors_runtime_or_a_mark():
    replay = Replay(NEW_PYTHON)
    replay.command()
    assert not replay.evidence.are_successes_final(NEW_PYTHON)
    replay.elect(NEW_PYTHON)
    assert not replay.evidence.are_successes_final(NEW_PYTHON)
    replay.mark(NEW_PYTHON)
    replay.command()
    assert replay.evidence.are_successes_final(NEW_PYTHON)


def test_nothing_is_checked_after_a_leader_without_marks():
    replay = Replay(NEW_LIBRARY)
    replay.term += 1
    replay.noop(b"")
    replay.command()
    replay.elect(NEW_LIBRARY)
    assert not replay.evidence.suspect_since


def test_a_first_mark_leaves_the_commands_after_its_index_unconfirmed():
    replay = Replay(OLD)
    replay.elect(NEW_LIBRARY)
    start = replay.index
    replay.command()
    first = Mark(Author(NEW_LIBRARY, has_digests=True), 1, start, 0, b"same")
    replay.noop(encode_mark(first), (start, b"same"))
    assert replay.evidence.awaits_author
    replay.mark(NEW_LIBRARY, b"also", b"also")
    assert not replay.evidence.awaits_author
