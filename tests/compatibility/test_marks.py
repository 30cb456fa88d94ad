"""Marks in an old log still confirm the same replay, and still reveal another."""

from msgspec import Struct, msgpack

from tests.compatibility.kept import kept
from wraft.core import Context, Refused
from wraft.core._driver.state.entries import apply_again
from wraft.core._release import Runtime
from wraft.core._state_machine import Author, Evidence, Mark, StateMachine, decode_mark
from wraft.core._types import Entry


class Words(Struct):
    words: list[str] = []

    def apply(self, word: str, context: Context) -> None:
        if not word:
            raise Refused("Say something.")
        self.words.append(word)


class Lenient(Words):
    def apply(self, word: str, context: Context) -> None:
        self.words.append(word)


class Shouting(Words):
    def apply(self, word: str, context: Context) -> None:
        super().apply(word.upper(), context)


def entries():
    return [msgpack.decode(bytes.fromhex(data), type=Entry) for data in kept("marks.json")["log"]]


def replayed(state, last):
    machine = StateMachine(state)
    apply_again([entry for entry in entries() if entry.index <= last], machine)
    return machine.evidence


def test_marks_keep_their_fields():
    author = Author(Runtime(223132457, 3501327865), has_digests=True)
    digest = bytes.fromhex("5658efd7b69cbe60d1cfc64e2cd654d9b7111fb0")
    assert [mark for entry in entries() if (mark := decode_mark(entry))] == [
        Mark(author),
        Mark(author, after=2, index=4, failures=3376726225),
        Mark(author, after=4, index=5, digest=digest),
    ]


def test_the_same_replay_matches_the_failures_and_the_digest():
    assert (replayed(Words(), 5).marked, replayed(Words(), 5).difference) == (4, None)
    assert (replayed(Words(), 6).digested, replayed(Words(), 6).difference) == (5, None)


def test_another_replay_differs():
    assert replayed(Lenient(), 5).difference == (3, 4)
    assert replayed(Shouting(), 6).difference == (1, 5)


def test_a_snapshot_keeps_its_evidence():
    machine = StateMachine(Words())
    machine.restore(bytes.fromhex(kept("marks.json")["snapshot"]))
    assert machine.state == Words(["Käse"])
    assert machine.evidence == Evidence(
        author=Author(Runtime(1, 2), has_digests=True),
        term=3,
        changed=20,
        marked=5,
        digested=6,
        failures=[(7, -8)],
        difference=(9, 10),
        suspect_since=11,
        known_after=12,
        noted=20,
        foreign_change=14,
        foreign_failure=15,
        undecided=16,
    )


def test_a_snapshot_keeps_the_runtimes_of_its_undecided_entries():
    machine = StateMachine(Words())
    machine.restore(bytes.fromhex(kept("undecided.json")["snapshot"]))
    assert machine.evidence.undecided_runtimes == [(Runtime(3, 4), 7), (Runtime(5, 6), 16)]
