"""The demo describes each log entry, and labels a retry that is not applied again."""

from msgspec import msgpack

from wraft.core._state_machine.sessions import SessionCommands
from wraft.core.unstable import DecodedEntry
from wraft.web._shell.hosts.parent_page import log_rows


def describe(*batches: tuple[str, int, str]) -> list[str]:
    """Each batch has a client, its first sequence number, and a letter for each command."""
    entries = []
    for index, (client, first, titles) in enumerate(batches, start=1):
        commands = tuple(msgpack.encode({"type": "add", "title": title}) for title in titles)
        entries.append(DecodedEntry(index, 1, SessionCommands(client, first, first, commands)))
    return [row.text for row in log_rows(entries, commit_index=len(entries))]


def test_a_retry_is_labelled_even_if_its_original_is_out_of_view() -> None:
    others = [("ben", number, "b") for number in range(1, 5)]
    assert describe(("ann", 1, "a"), *others, ("ann", 1, "a"))[-2:] == [
        "add “b”",
        "duplicate (a retry), not applied",
    ]


def test_the_same_command_twice_is_no_duplicate() -> None:
    assert describe(("ann", 1, "a"), ("ben", 1, "a"), ("ann", 2, "a")) == ["add “a”"] * 3


def test_a_retry_that_brings_a_new_command_shows_only_that() -> None:
    assert describe(("ann", 1, "ab"), ("ann", 1, "abc")) == ["2 commands", "add “c”"]


def test_only_the_entry_that_ran_a_refused_command_is_marked() -> None:
    batch = SessionCommands("ann", 1, 1, (msgpack.encode({"type": "take"}),))
    original, retry = (DecodedEntry(index, 1, batch, has_refusal=True) for index in (1, 2))
    assert [row.is_refused for row in log_rows([original, retry], commit_index=2)] == [True, False]
