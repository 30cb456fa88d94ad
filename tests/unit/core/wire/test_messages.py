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
    Answer,
    AnyMessage,
    AppendEntries,
    Datagram,
    Datagrams,
    Forward,
    ForwardedChange,
    ForwardedProposal,
    ForwardReply,
    MembersChange,
    OperationReply,
)

# The table in the documentation fixes the messages, but not the items and constants in them.
FORMS: list[tuple[AnyMessage, object]] = [
    (
        AppendEntries(3, 6, 2, 5, (Entry(7, 3, NOOP, b""), Entry(8, 3, 1, b"x"))),
        [3, 3, 6, 2, 5, [[7, 3, 0, b"", 0], [8, 3, 1, b"x", 0]], 0, False, []],
    ),
    (Forward((ForwardedProposal(11, b"x"),)), [5, [[11, b"x"]]]),
    (
        ForwardReply(3, 8, (Answer(11, APPLIED, b"r"), Answer(12, NOT_LEADER))),
        [6, 3, 8, [[11, 0, b"r"], [12, 2, b""]]],
    ),
    (
        ForwardedChange("me.1", 2, MembersChange(("d",), remove=("c",)), "you.7"),
        [13, "me.1", 2, [["d"], [], ["c"], None, None, [], ""], "you.7", 0],
    ),
    (
        OperationReply("me.1", 2, STALE, "too late", 9, "you.8"),
        [14, "me.1", 2, 2, "too late", 9, "you.8"],
    ),
    (
        Datagrams((Datagram(b"x"), Datagram(b"y", "b", "c"))),
        [21, [[b"x", "", None], [b"y", "b", "c"]]],
    ),
]


@pytest.mark.parametrize("message,form", FORMS, ids=lambda item: type(item).__name__)
def test_a_message_is_an_array_that_starts_with_its_tag(message: AnyMessage, form: object) -> None:
    assert msgspec.msgpack.decode(msgspec.msgpack.encode(message)) == form


def test_the_documentation_has_all_messages_and_their_fields() -> None:
    kinds = get_args(AnyMessage)
    assert all(kind.__struct_config__.array_like for kind in kinds)
    assert documented("messages.md") == {
        (tag_of(kind), kind.__name__): fields_of(kind) for kind in kinds
    }
