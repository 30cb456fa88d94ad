"""The MessagePack messages between a member and its clients, over TCP or the Unix socket.

Commands and queries are embedded as encoded bytes, which keeps messages flat and their depth cheap
to check.
"""

from hashlib import sha256
from typing import Annotated, Final, Protocol, TypeAlias

import msgspec

from wraft.core import MsgpackDecoder
from wraft.core.unstable import Answer, Count, FirstNumber, Name, Outcome, Release

# --- from the client ------------------------------------------------------------------------------


class Hello(msgspec.Struct, frozen=True, array_like=True, tag=1):
    """The first message. The answer is `Welcome` or `Rejected`."""

    client: Name
    """A random name. It is kept after a failover. See `session_name`."""
    app: Name
    """The name of the client's State, which must be the member's."""
    release: Release | None = None
    """The release of the client's code."""
    converts_commands: bool = False
    """Whether that code has `migrate_command`."""
    defaults: dict[str, bytes] = {}
    """The values that it does not send: see `Codec.defaults`."""


class Propose(msgspec.Struct, frozen=True, array_like=True, tag=2, gc=False):
    """A batch of commands: see wraft.core's `Proposed`."""

    request: FirstNumber
    data: bytes


class Ask(msgspec.Struct, frozen=True, array_like=True, tag=3):
    """A query. The reply is an `Answered` or `ErrorResponse` with the same number."""

    number: Count
    query: bytes
    """If it is empty, so is the answer, which only shows that the member reaches a leader."""
    wait: bool
    """If true, wait until the result changes. If false, do a linearizable read."""
    method: Name = ""
    """The name of a `@query`."""
    seen: Annotated[bytes, msgspec.Meta(max_length=32)] = b""
    """When waiting: the `digest_of` the result that the client has."""


class Forget(msgspec.Struct, frozen=True, array_like=True, tag=4):
    """The client is no longer waiting for this answer. A read may still get one."""

    number: Count


class Call(msgspec.Struct, frozen=True, array_like=True, tag=5):
    """A `Request` from the CLI. It needs no `Hello`, and is answered like an `Ask`."""

    number: Count
    request: bytes


class NextPage(msgspec.Struct, frozen=True, array_like=True, tag=20):
    """The client has received a `Page`."""


FromClient: TypeAlias = Hello | Propose | Ask | Forget | Call | NextPage

# --- from the member ------------------------------------------------------------------------------


class Welcome(msgspec.Struct, frozen=True, array_like=True, tag=1):
    """The answer to `Hello`."""

    proposed_at: Count
    """See `Proposals.take`."""
    release: Count
    """The number of the release that the cluster uses."""
    cluster: str
    """The id of the member's cluster, or "" if it has none yet and the client must leave."""
    forced_at: Count
    """The time of the cluster's last forced recovery or restore, in microseconds, or 0."""
    caller: Name
    """The `Caller.id` of the client."""


class LeaderChanged(msgspec.Struct, frozen=True, array_like=True, tag=2):
    """The member's leader has changed. `leader` is None if it has none, or is slow to answer."""

    leader: str | None


class Applied(msgspec.Struct, frozen=True, array_like=True, tag=3):
    """The member has applied a batch."""

    request: Count
    outcomes: tuple[Outcome, ...]
    proposed_at: Count
    attempt: bytes = b""
    """The data of the entry, if the session had expired. Empty otherwise."""
    window: Count = 0
    """See `Proposals.window`."""


class Answers(msgspec.Struct, frozen=True, array_like=True, tag=4):
    """The leader has answered: commands are applied, or a batch was rejected."""

    answers: tuple[Answer, ...]


class SnapshotInstalled(msgspec.Struct, frozen=True, array_like=True, tag=5):
    """A snapshot replaced entries that the member did not apply."""


class Answered(msgspec.Struct, frozen=True, array_like=True, tag=6):
    """The answer to a query, or the result of a request."""

    number: Count
    answer: bytes


class Page(msgspec.Struct, frozen=True, array_like=True, tag=20):
    """Part of an answer larger than `PAGE_BYTES`. The next page is sent after `NextPage`.

    All pages are from the same result. If the connection is lost, the client repeats the query.
    """

    number: Count
    data: bytes
    is_last: bool


class ErrorResponse(msgspec.Struct, frozen=True, array_like=True, tag=7):
    """A query or request has failed."""

    number: Count
    error: str
    """The name of the exception's class."""
    message: str
    exit_code: Count
    refusal: bytes = b""
    """The encoded exception, if a query has raised `Refused`."""


class Rejected(msgspec.Struct, frozen=True, array_like=True, tag=8):
    """The answer to `Hello` if no member can serve this client."""

    reason: str


class Switched(msgspec.Struct, frozen=True, array_like=True, tag=9):
    """The cluster has switched to another release."""

    release: Count


FromMember: TypeAlias = (
    Welcome
    | LeaderChanged
    | Applied
    | Answers
    | SnapshotInstalled
    | Answered
    | Page
    | ErrorResponse
    | Rejected
    | Switched
)

encode: Final = msgspec.msgpack.Encoder().encode
decode_from_client: Final = MsgpackDecoder(FromClient).decode
decode_from_member: Final = MsgpackDecoder(FromMember).decode

DENIED: Final = b"not permitted: "
"""Begins the outcomes of a batch that a token may not propose. No exception has such a name."""

PAGE_BYTES: Final = 256 * 1024
"""A page leaves room for other messages within `ConnectionSettings.send_limit`."""


def digest_of(result: bytes) -> bytes:
    """Return `Ask.seen` for an encoded result."""
    return sha256(result).digest()


class Connection(Protocol):
    """A reliable connection that carries messages in order, over TCP or a local socket."""

    def send(self, message: bytes, /) -> bool:
        """Send a message. Return False if the buffer is full or the connection is closed."""
        ...

    def close(self, reason: str, /) -> None:
        """Close the connection. Idempotent."""
        ...
