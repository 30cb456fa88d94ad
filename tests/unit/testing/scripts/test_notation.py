"""Messages and configurations are written in one line, without fields that have their default."""

import msgspec
import pytest

from wraft.core.consensus.configuration import Configuration
from wraft.core.wire.entries import COMMAND, Entry
from wraft.core.wire.messages import (
    APPLIED,
    Answer,
    AppendEntries,
    AppendReply,
    Forward,
    ForwardedProposal,
    ForwardReply,
    Message,
)
from wraft.testing.scripts import notation


@pytest.mark.parametrize(
    "message, line",
    [
        (AppendReply(3, True, 7), "AppendReply: term 3, accepted yes, match_index 7"),
        (
            AppendReply(3, False, 7, 5, 2),
            "AppendReply: term 3, accepted no, match_index 7, hint_index 5, hint_term 2",
        ),
        (
            AppendEntries(3, 7, 2, 6, (Entry(8, 3, COMMAND, b"x=1"),)),
            "AppendEntries of term 3 after 7/2, commit 6; 8/3 x=1",
        ),
        (AppendEntries(3, 7, 2, 6, ()), "AppendEntries of term 3 after 7/2, commit 6, no entries"),
        (Forward((ForwardedProposal(9, b"x=1"),)), "Forward: proposals 9=x=1"),
        (
            ForwardReply(3, 6, (Answer(9, APPLIED, b"1"),)),
            "ForwardReply: term 3, commit_index 6, answers 9 applied (1)",
        ),
        (ForwardReply(3, 6, ()), "ForwardReply: term 3, commit_index 6, answers none"),
    ],
)
def test_a_message_is_one_line(message: Message, line: str) -> None:
    assert notation.message(message) == line


def test_binary_commands_are_escaped() -> None:
    assert notation.command(b"\xff1") == "\\xff1"


def test_a_configuration_lists_all_members_by_their_part() -> None:
    of = msgspec.structs.replace(Configuration.of("ab", "c", "ad", "d"), tombstones=("e",))
    assert notation.configuration(of) == (
        "voters a b, outgoing a d, demoted d, learners c, removed e"
    )
