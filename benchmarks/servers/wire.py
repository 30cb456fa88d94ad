"""The messages between the coordinator and its member processes: one line of JSON each."""

import sys
from typing import Final, TypeAlias

import msgspec
from msgspec import Struct


class Setup(Struct, frozen=True):
    """The command-line argument of a member process."""

    position: int
    """The number of the process among those of its system."""
    addresses: tuple[str, ...]
    """Of all members."""
    session: str = ""
    journal: str = ""
    """The folder for its journal; "" keeps the data in memory."""
    introducer: str | None = None
    """With an introducer, members connect over WebRTC instead of TCP."""


class GetStatus(Struct, frozen=True, tag=True):
    """A request for the `Status`."""


class Load(Struct, frozen=True, tag=True):
    """A request to write or read for some time: see `LoadResult`."""

    outstanding: int
    """How many requests wait for an answer at any time."""
    seconds: float
    reads: bool = False
    prefix: str = ""
    """Read all keys that begin with this, instead of one."""
    clients: int = 1
    """Among how many clients, each with its own connection, the requests are divided."""
    orders: bool = False
    """Write the nested values of `benchmarks.shop`. Only `wraft_member` can."""


class Stop(Struct, frozen=True, tag=True):
    """A request to stop, without a reply."""


class Status(Struct, frozen=True, tag=True):
    """The status of a member, and the seconds of processor time that it has used."""

    ready: bool
    """Its cluster is complete and has a leader."""
    leads: bool
    processor: float


class LoadResult(Struct, frozen=True, tag=True):
    """The result of a load, in seconds."""

    answers: int
    wall: float
    p50: float
    p99: float
    unanswered: int = 0
    """Requests without an answer, in addition to `answers`."""
    longest: float = 0.0


class Failed(Struct, frozen=True, tag=True):
    """The reason why a request failed."""

    reason: str


Request: TypeAlias = GetStatus | Load | Stop
Reply: TypeAlias = Status | LoadResult | Failed

encode: Final = msgspec.json.Encoder().encode
_requests: Final[msgspec.json.Decoder[Request]] = msgspec.json.Decoder(Request)
_replies: Final[msgspec.json.Decoder[Reply]] = msgspec.json.Decoder(Reply)


def read_setup() -> Setup:
    """Read the command-line argument of this process."""
    return msgspec.json.decode(sys.argv[1], type=Setup)


def next_request() -> Request:
    """Wait for the next request. It is `Stop` if the coordinator has ended."""
    line = sys.stdin.buffer.readline()
    return _requests.decode(line) if line else Stop()


def read_reply(line: bytes) -> Reply:
    """Decode the reply of a member."""
    return _replies.decode(line)


def reply(message: Reply) -> None:
    """Reply to the coordinator."""
    sys.stdout.buffer.write(encode(message) + b"\n")
    sys.stdout.buffer.flush()


def summarize(latencies: list[float], wall: float, unanswered: int = 0) -> LoadResult | Failed:
    """Return the result of a load whose answers took these times."""
    ordered = sorted(latencies)
    count = len(ordered)
    if not count:
        return Failed("no request was answered")
    p99 = ordered[min(count * 99 // 100, count - 1)]
    return LoadResult(count, wall, ordered[count // 2], p99, unanswered, ordered[-1])
