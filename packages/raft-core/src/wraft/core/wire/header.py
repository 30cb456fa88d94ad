"""The header of a message: what the sender says about itself.

It stands before each message, so the receiver needs no handshake and no memory to recognize a
member of another cluster. A payload consists of the version 2, the size of the header, the header
and the message. Without a header it is version 1 and the message.
"""

from typing import Final

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from wraft.core.errors import MalformedMessage, UnsupportedVersion
from wraft.core.types import Index, NodeId
from wraft.core.wire.newer_versions import UNREADABLE

WITHOUT_HEADER: Final = b"\x01"
WITH_HEADER: Final = b"\x02"

UNNAMED: Final = "unnamed"
"""Stands for the id of a cluster that is older than such ids.

It is never sent, because older programs could not read it. The receiver finds out by itself
(``driver.peer_headers``).
"""


class Header(Struct, frozen=True, array_like=True):
    """What a member says about itself. A new field goes to the end and has a default.

    ``cluster`` is the id of its cluster; "" before it has one. ``generation`` counts how often that
    was recovered from one survivor, and ``survivor`` is the latest one; "" if the sender does not
    know it. ``read_lease`` and ``vote_delay`` are milliseconds: how long it answers reads as a
    leader without asking the others, and how long it votes for nobody after it has heard a leader.
    ``state_version`` is the latest version of the replicated state that it can apply. Without
    ``can_apply``, it has stopped at an entry that it cannot apply. ``precedence`` is that of its
    configuration. ``voter_priority`` is that of its ``Config``. ``exhausted_at`` is the entry that
    it cannot apply if the cluster may skip that (``consensus.cluster.skipped_entries``).
    """

    cluster: str = ""
    generation: int = 0
    survivor: NodeId = ""
    read_lease: int = 0
    vote_delay: int = 0
    state_version: int = 0
    precedence: int = 0
    can_apply: bool = True
    voter_priority: int = 2
    exhausted_at: Index = 0

    @property
    def cluster_id(self) -> str:
        """The id that also tells clusters apart that were recovered from different survivors."""
        return f"{self.cluster}/{self.survivor}" if self.survivor else self.cluster


NO_HEADER: Final = Header()

_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(Header).decode


def encode_header(header: Header) -> bytes:
    """Return the bytes before each message of this sender."""
    if header.cluster == UNNAMED:
        header = replace(header, cluster="")
    if header == NO_HEADER:
        return WITHOUT_HEADER
    data = _encode(header)
    return WITH_HEADER + bytes([len(data)]) + data


def header_size(payload: bytes) -> int:
    """Return how many bytes stand before the message.

    :raises MalformedMessage: the payload is empty or ends within the header
    :raises UnsupportedVersion: the sender has another version
    """
    version = payload[:1]
    if version == WITHOUT_HEADER:
        return 1
    if version == WITH_HEADER and len(payload) > 1 and len(payload) >= 2 + payload[1]:
        return 2 + payload[1]
    if version in (b"", WITH_HEADER):
        raise MalformedMessage(f"a message of {len(payload)} bytes has no complete header")
    older = "this member" if version > WITH_HEADER else "the peer"
    raise UnsupportedVersion(
        f"a peer uses message version {version[0]}, this member {WITH_HEADER[0]}: update {older}"
    )


def decode_header(payload: bytes) -> Header:
    """Return the header of a payload.

    :raises MalformedMessage, UnsupportedVersion: see ``header_size``
    """
    size = header_size(payload)
    if size == 1:
        return NO_HEADER
    try:
        return _decode(memoryview(payload)[2:size])
    except UNREADABLE as error:
        raise MalformedMessage(f"the header of a message cannot be decoded: {error}") from error
