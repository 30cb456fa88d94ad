"""What a history records, and what the linearizability checker gets of it."""

from __future__ import annotations

from pathlib import Path

import msgspec
import pytest

from tests.chaos.app.src.chaos.answers import Answer
from tests.chaos.history import Entry, History, for_checker
from wraft.core.state_machine.keyvalue import CompareAndSet, Put
from wraft.testing.linearizability import Get


def entry(operation: object, outcome: str, output: str | None = None) -> Entry:
    return Entry("a1", "a", operation, 1.0, 2.0, outcome, output)  # type: ignore[arg-type]


def test_entries_are_also_written_to_the_file(tmp_path: Path) -> None:
    with History(tmp_path / "h") as history:
        put = history.called("a1", "a", Put("k", "1"))
        get = history.called("b1", "b", Get("k"))
        history.answered(put, Answer("done"))
        history.answered(get, Answer("done", "1"))
    assert [(one.client, one.output) for one in history.entries] == [("a1", None), ("b1", "1")]
    lines = (tmp_path / "h").read_bytes().splitlines()
    assert [msgspec.json.decode(line, type=Entry) for line in lines] == history.entries


def test_an_operation_without_an_answer_has_an_unknown_outcome(tmp_path: Path) -> None:
    with History(tmp_path / "h") as history:
        call = history.called("a1", "a", Put("k", "1"))
        history.not_started(history.called("a1", "a", Put("k", "2")))
    history.answered(call, Answer("done"))  # too late
    assert [(one.operation, one.outcome) for one in history.entries] == [(Put("k", "1"), "unknown")]


@pytest.mark.parametrize(
    "operation, outcome, output, written, possibly_written",
    [
        (Put("k", "1"), "done", None, "1", "1"),
        (Put("k", "1"), "unknown", None, None, "1"),
        (Put("k", "1"), "refused", None, None, None),
        (CompareAndSet("k", "0", "1"), "done", "0", "1", "1"),
        (CompareAndSet("k", "0", "1"), "done", "2", None, None),
        (CompareAndSet("k", "0", "1"), "unknown", None, None, "1"),
        (Get("k"), "done", "1", None, None),
        (Get("k"), "unknown", None, None, None),
    ],
)
def test_the_value_that_an_operation_wrote(
    operation: object,
    outcome: str,
    output: str | None,
    written: str | None,
    possibly_written: str | None,
) -> None:
    one = entry(operation, outcome, output)
    assert (one.written, one.possibly_written) == (written, possibly_written)


def test_the_checker_gets_no_refused_operations_and_no_reads_without_a_result() -> None:
    entries = [
        entry(Put("k", "1"), "done"),
        entry(Get("k"), "done", "1"),
        entry(Put("k", "2"), "unknown"),
        entry(Put("k", "3"), "refused"),
        entry(Get("k"), "unknown"),
    ]
    assert [(one.input, one.returned) for one in for_checker(entries)] == [
        (Put("k", "1"), 2.0),
        (Get("k"), 2.0),
        (Put("k", "2"), None),
    ]
