"""The frames between a member and a keeper. The server, `wraft.keeper`, imports them too.

Each binary WebSocket message is one frame in MessagePack. A frame encodes as an array, so the
order of its fields is part of the format. A new field goes to the end and has a default.

The keeper sends `Challenge`, and the member answers `Hello`. Then the keeper sends `Copy` and
`Peers`, and again after each change. A viewer answers `Watch` instead, and then sends only `Fetch`.
"""

import hashlib
from collections.abc import Callable
from typing import Annotated, Final, TypeAlias
from urllib.parse import urlsplit

import msgspec
from msgspec import Meta, Struct

from wraft.core import MsgpackDecoder
from wraft.core._types import KEEPER_PREFIX, MAX_NAME, Count

PATH: Final = "/keeper/v1"

SEAL_BYTES: Final = 92
"""The overhead of sealing: a 12-byte nonce, a 64-byte signature and a 16-byte tag."""

NONCE_BYTES: Final = 32
"""The size of a challenge."""

MAX_FRAME_BYTES: Final = 4 * 1024 * 1024
"""The maximum frame size in either direction."""

MAX_RELAY_BYTES: Final = 128 * 1024
"""The maximum size of the data in one `Relay`."""

VIEWER_HEARTBEAT: Final = 4.0
"""Seconds of silence after which a viewer that waits gets `Copy`, without its sizes."""

NEW_LINK: Final = "This link was replaced by a new one. Ask for the new link."
"""The message for visitors to a closed room."""

KeeperId: TypeAlias = Annotated[str, Meta(pattern=r"^@[0-9a-f]{32}\Z")]
"""Names one copy of one cluster. See `keeper_id_of`."""

NonKeeperId: TypeAlias = Annotated[str, Meta(pattern="^[^@]", max_length=MAX_NAME)]


class Challenge(Struct, frozen=True, array_like=True, tag=1):
    """The keeper's first frame. `nonce` is random, and new for each connection."""

    nonce: Annotated[bytes, Meta(min_length=NONCE_BYTES, max_length=NONCE_BYTES)]


class Hello(Struct, frozen=True, array_like=True, tag=2):
    """The member's first frame: it enters the room of `public_key` (Ed25519).

    `signature` is over `signed_bytes`. `host` is `host_of` the address that the member dialled.
    A newer connection of a member replaces the older one.
    """

    public_key: Annotated[bytes, Meta(min_length=32, max_length=32)]
    signature: Annotated[bytes, Meta(min_length=64, max_length=64)]
    member: NonKeeperId
    token: Annotated[str, Meta(max_length=4096)] = ""
    host: Annotated[str, Meta(max_length=255)] = ""
    observes_limit: bool = False
    """Members send True, and keepers ignore it. Earlier keepers give less space without it."""


class Copy(Struct, frozen=True, array_like=True, tag=3):
    """What the keeper stores of this room. `keeper_id` is None if it stores nothing.

    It deletes copies that are unused for `days` (0 means never). For `is_closed`, see `Close`.
    `secret` proves that `keeper_id` belongs to this keeper, and is never sent to viewers.
    """

    keeper_id: KeeperId | None
    used_bytes: Count
    max_bytes: Count
    days: Count
    is_closed: bool = False
    secret: Annotated[bytes, Meta(max_length=64)] = b""
    available_bytes: Count = 0
    """The size of the largest state that it has space for, if less than `max_bytes`; else 0."""


class Create(Struct, frozen=True, array_like=True, tag=4):
    """Starts an empty copy, unless there is one. The answer is `Copy` or `Rejection`."""


class Delete(Struct, frozen=True, array_like=True, tag=5):
    """Deletes the copy, if it has this id. The answer is `Copy`."""

    keeper_id: KeeperId


class Raft(Struct, frozen=True, array_like=True, tag=6):
    """A request to the copy `keeper_id`, or its reply. Frames for another copy are dropped.

    `payload` is a message of the core, with encrypted entries and chunks. A reply goes only to the
    connection that asked.
    """

    keeper_id: KeeperId
    payload: Annotated[bytes, Meta(max_length=MAX_FRAME_BYTES)]


class Peers(Struct, frozen=True, array_like=True, tag=7):
    """The other members in the room, each with a number that is new for each of its connections."""

    members: Annotated[dict[NonKeeperId, Count], Meta(max_length=1024)]


class Relay(Struct, frozen=True, array_like=True, tag=8):
    """Encrypted bytes to the member `peer`, or from it. The room needs no copy.

    The keeper may drop a frame: the members notice that, and connect anew.
    """

    peer: NonKeeperId
    data: Annotated[bytes, Meta(max_length=MAX_RELAY_BYTES)]


class Rejection(Struct, frozen=True, array_like=True, tag=9):
    """The keeper has rejected a frame. `message` is for the user.

    `reason` is "quota" (this copy is full), "full" (the keeper is), "limit", "token", "replaced"
    (by a newer connection of this member) or "invalid". A newer keeper may have other reasons.
    """

    reason: Annotated[str, Meta(max_length=32)]
    message: Annotated[str, Meta(max_length=1000)]

    @property
    def printable(self) -> str:
        """`message` without unprintable characters, because the server is not trusted."""
        return "".join(filter(str.isprintable, self.message))


class Ping(Struct, frozen=True, array_like=True, tag=10):
    """Requests a `Copy`. A page cannot send WebSocket pings to test its connection."""


class Close(Struct, frozen=True, array_like=True, tag=11):
    """Replaces the copy, if any, with a marker. The answer is `Copy` or `Rejection`.

    No copy can be created in the room until the marker expires, which it does like a copy.
    """


class Watch(Struct, frozen=True, array_like=True, tag=20):
    """A viewer's first frame. The id of a room does not reveal `public_key`."""

    public_key: Annotated[bytes, Meta(min_length=32, max_length=32)]
    token: Annotated[str, Meta(max_length=4096)] = ""


class Fetch(Struct, frozen=True, array_like=True, tag=21):
    """A viewer's `FetchLog`. The answer is `Raft`; no other request may be sent before it.

    The keeper holds it while there is no copy. With `waits`, also until the copy differs from that
    of the last answer.
    """

    after: Count
    offset: Count = 0
    waits: bool = False


MemberFrame: TypeAlias = Hello | Create | Delete | Close | Raft | Relay | Ping | Watch | Fetch
"""What a member or a viewer sends."""

KeeperFrame: TypeAlias = Challenge | Copy | Raft | Peers | Relay | Rejection
"""What a keeper sends."""

_encode: Final = msgspec.msgpack.Encoder().encode
_member_frames: Final[MsgpackDecoder[MemberFrame]] = MsgpackDecoder(MemberFrame, max_values=4096)
_keeper_frames: Final[MsgpackDecoder[KeeperFrame]] = MsgpackDecoder(KeeperFrame, max_values=4096)

encode_frame: Final[Callable[[MemberFrame | KeeperFrame], bytes]] = _encode
# Both raise `msgspec.DecodeError` if the data is not such a frame.
decode_member_frame: Final = _member_frames.decode
decode_keeper_frame: Final = _keeper_frames.decode


def signed_bytes(nonce: bytes, member: str, host: str) -> bytes:
    """Return what `Hello` signs. With `host`, a keeper cannot use the signature at another one."""
    return _encode(("wraft keeper hello 1", nonce, member, host))


def host_of(url: str) -> str:
    """Return the `Hello.host` of a keeper's address, like "example.org:443" or "::1:8765"."""
    parts = urlsplit(url)
    return f"{parts.hostname}:{parts.port or (443 if parts.scheme == 'wss' else 80)}"


def keeper_id_of(secret: bytes) -> str:
    """Return the id of the copy with this secret. Ids are public, so knowing one proves nothing."""
    return KEEPER_PREFIX + hashlib.sha256(secret).hexdigest()[:32]


def room_of(public_key: bytes) -> str:
    """Return the id of a room: 64 hexadecimal digits."""
    return hashlib.sha256(public_key).hexdigest()
