"""Messages that carry proposals to the leader, and their results back."""

from typing import Final, Literal, TypeAlias

import msgspec
from msgspec import Struct

from wraft.core.types import Index, NodeId, RequestId, Term
from wraft.core.wire.newer_versions import UNREADABLE

APPLIED: Final = 0
"""Committed and applied; ``data`` is the encoded result."""
FAILED: Final = 1
"""Committed, but ``State.apply`` raised, on every member alike; ``data`` is the error in UTF-8."""
NOT_LEADER: Final = 2
"""Not appended: the receiver is not the leader."""
OVERLOADED: Final = 3
"""Not appended: a limit was reached."""
UNKNOWN: Final = 4
"""Appended, but the leader lost its role before the entry committed: it may still commit."""
EXPIRED: Final = 5
"""Committed but not applied: the client's session has expired (``state_machine.sessions``)."""

TOO_NEW: Final = 6
"""Not appended: some members cannot apply it; ``data`` are the encoded ``StateVersions``."""

AnswerStatus: TypeAlias = Literal[0, 1, 2, 3, 4, 5, 6]


class ForwardedProposal(Struct, frozen=True, array_like=True, gc=False):
    """One proposal. The member that made it chose the number ``request``.

    ``state_version`` is the version of the state that it needs, if the proposer does not know that
    the cluster uses it.
    """

    request: RequestId
    data: bytes
    state_version: int = 0


class Forward(Struct, frozen=True, array_like=True, tag=5):
    """Proposals from a follower to the member that it believes to be the leader."""

    proposals: tuple[ForwardedProposal, ...]


class Answer(Struct, frozen=True, array_like=True, gc=False):
    """The result of one proposal."""

    request: RequestId
    status: AnswerStatus
    data: bytes = b""


class ForwardReply(Struct, frozen=True, array_like=True, tag=6):
    """The results of forwarded proposals.

    ``commit_index`` lets the proposer apply them at once. It is the leader's commit index, but not
    above the last entry that matches on the receiver. A receiver in another term ignores it.
    """

    term: Term
    commit_index: Index
    answers: tuple[Answer, ...]


class StateVersions(Struct, frozen=True, array_like=True):
    """The version of the state that the cluster uses, and the latest that each member can apply."""

    cluster: int
    members: dict[NodeId, int]


encode_versions = msgspec.msgpack.Encoder().encode
_decode_versions = msgspec.msgpack.Decoder(StateVersions).decode


def decode_versions(data: bytes) -> StateVersions:
    """Decode the data of a TOO_NEW answer. They are only for an error message."""
    try:
        return _decode_versions(data)
    except UNREADABLE:
        return StateVersions(0, {})
