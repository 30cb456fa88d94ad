"""The encoded form of every message, as `docs/reference/messages.md` describes it."""

from typing import get_args

import msgspec
import pytest

from tests.unit.core.documents import documented, fields_of, tag_of
from wraft.core._types import NOOP, Entry
from wraft.core._wire.messages import (
    APPLIED,
    NOT_LEADER,
    STALE,
    Acknowledged,
    Answer,
    AnyMessage,
    AppendEntries,
    AppendReply,
    Datagram,
    Datagrams,
    DigestReply,
    DigestRequest,
    DigestVerdict,
    FetchLog,
    FetchReply,
    Forward,
    ForwardedChange,
    ForwardedProposal,
    ForwardReply,
    Greeting,
    InstallSnapshot,
    LogSummary,
    LogSurvey,
    MembersChange,
    OperationReply,
    ReadIndex,
    ReadIndexReply,
    Recovered,
    Removal,
    RequestVote,
    SnapshotReply,
    StateChunk,
    StateRequest,
    TimeoutNow,
    TransferRequest,
    VoteReply,
)

FORMS: list[tuple[AnyMessage, object]] = [
    (RequestVote(3, 7, 2, pre=True), [1, 3, 7, 2, True, False]),
    (VoteReply(3, granted=False, pre=True), [2, 3, False, True, False]),
    (VoteReply(3, False, True, True), [2, 3, False, True, True]),
    (
        AppendEntries(3, 6, 2, 5, (Entry(7, 3, NOOP, b""), Entry(8, 3, 1, b"x"))),
        [3, 3, 6, 2, 5, [[7, 3, 0, b"", 0], [8, 3, 1, b"x", 0]], 0, False, []],
    ),
    (AppendReply(3, accepted=True, match_index=8), [4, 3, True, 8, 0, 0, 0, 0, False]),
    (AppendReply(3, False, 8, 5, 2, 9, 4, True), [4, 3, False, 8, 5, 2, 9, 4, True]),
    (Forward((ForwardedProposal(11, b"x"),)), [5, [[11, b"x", 0]]]),
    (
        ForwardReply(3, 8, (Answer(11, APPLIED, b"r"), Answer(12, NOT_LEADER))),
        [6, 3, 8, [[11, 0, b"r"], [12, 2, b""]]],
    ),
    (InstallSnapshot(3, 7, 2, 10, b"d", 4, b"chunk"), [7, 3, 7, 2, 10, b"d", 4, b"chunk", 0]),
    (SnapshotReply(3, b"d", 9, 2), [8, 3, b"d", 9, 2, 0, 0, False]),
    (TimeoutNow(3), [11, 3]),
    (TransferRequest("me.1", 2, "b"), [12, "me.1", 2, "b"]),
    (
        ForwardedChange("me.1", 2, MembersChange(("d",), remove=("c",)), "you.7"),
        [13, "me.1", 2, [["d"], [], [], [], ["c"], None, None, [], ""], "you.7", 0],
    ),
    (
        OperationReply("me.1", 2, STALE, "too late", 9, "you.8"),
        [14, "me.1", 2, 2, "too late", 9, "you.8"],
    ),
    (Removal(9, 3), [15, 9, 3]),
    (Recovered(3, 2), [16, 3, 2]),
    (Acknowledged(3, 8, 2), [19, 3, 8, 2, 0]),
    (Acknowledged(3, 8, 2, 7), [19, 3, 8, 2, 7]),
    (Greeting(3, 9), [20, 3, 9]),
    (FetchLog(7, 100), [22, 7, 100, 0]),
    (
        FetchReply(3, 8, 3, 7, FetchLog(7, 100), 2, 2, (Entry(8, 3, 1, b"x"),), None, 40),
        [23, 3, 8, 3, 7, [22, 7, 100, 0], 2, 2, [[8, 3, 1, b"x", 0]], None, 40, False],
    ),
    (LogSurvey(), [17]),
    (StateRequest(7, 3, 16), [40, 7, 3, 16]),
    (StateChunk(7, 9, 1, 17, 16, b"x"), [41, 7, 9, 1, 17, 16, b"x", []]),
    (DigestRequest(3, 2, 9), [42, 3, 2, 9, False]),
    (DigestReply(3, 2, b"l", b"d", 7, warns=False), [43, 3, 2, b"l", b"d", 7, False, False]),
    (DigestVerdict(3, 2, ("a", "b"), ("c",), 7), [44, 3, 2, ["a", "b"], ["c"], 7, []]),
    (LogSummary(9, 3, 8, True), [18, 9, 3, 8, True, False]),
    (ReadIndex(11), [9, 11]),
    (ReadIndexReply(11, 8), [10, 11, 8]),
    (
        Datagrams((Datagram(b"x"), Datagram(b"y", "b", "c"))),
        [21, [[b"x", "", None], [b"y", "b", "c"]]],
    ),
]


@pytest.mark.parametrize("message,form", FORMS, ids=lambda item: type(item).__name__)
def test_a_message_is_an_array_that_starts_with_its_tag(message: AnyMessage, form: object) -> None:
    assert msgspec.msgpack.decode(msgspec.msgpack.encode(message)) == form


def test_all_messages_are_tested() -> None:
    assert {type(message) for message, _form in FORMS} == set(get_args(AnyMessage))


def test_the_documentation_has_all_messages_and_their_fields() -> None:
    assert documented("messages.md") == {
        (tag_of(type(message)), type(message).__name__): fields_of(type(message))
        for message, _form in FORMS
    }
