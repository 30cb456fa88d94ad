"""Client sessions, the part of the replicated state that deduplicates commands (thesis, 6.3).

A client that gets no reply must retry, so the log may contain a command twice. Each command
therefore carries a client id and a sequence number. All members keep the same table of outcomes,
and a duplicate gets the outcome of the original.

The table is bounded: beyond `MAX_CLIENTS`, the least recently active session expires. That
client's commands may still be in the log or in flight, and must not be applied twice. To detect
them, each command carries `proposed_at`: how many commands had been applied when it was first
proposed, a number that all members agree on. When a session expires, the `horizon` advances to
its last command. A command proposed before the horizon by a client without a session may be a
duplicate, so it gets EXPIRED and is not applied. Its proposer also applies the log, and so knows
whether the command was applied earlier. If not, it retries with a new `proposed_at`
(`_driver.requests.proposals`).

Clients do not register: their first command starts a session. Clients whose names share a prefix up
to a "/", such as those of one token, form a group, which cannot evict all other sessions.
"""

from collections.abc import Iterable
from typing import Final

import msgspec
from msgspec import Struct, field

from wraft.core._commands import (
    ALREADY_ANSWERED,
    Outcome,
    encode_failure,
    encode_lost_result,
    is_lost_result,
)
from wraft.core._types import Count, FirstNumber, Name
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core._wire.messages import EXPIRED, FAILED
from wraft.core.errors import Refused, UnsupportedVersion

# All members must apply the log identically, so an existing cluster cannot change these limits.

MAX_RESULT_BYTES: Final = 256 * 1024
"""The maximum size of a result. The client gets an error for a larger one."""

MAX_CLIENTS: Final = 256
"""The maximum number of sessions. Each start of a member counts as a new client."""

MAX_STORED_BYTES: Final = 256 * 1024
"""The maximum total size of stored results. The latest is stored whatever its size."""

MAX_OUTCOMES: Final = 65536
"""The number of outcomes beyond which sessions with more than an equal share are restarted."""

SESSION_OVERHEAD: Final = 80
"""The bytes that an entry needs besides the command and sender, for client ids of up to 32
chars."""

COMMAND_OVERHEAD: Final = 5
"""The overhead in bytes of each additional command."""

LARGE_DRAFT: Final = "large draft"
"""The `sender` of the entry without commands that sets `Sessions.is_large_draft`. A field of its
own would lengthen every entry of every cluster."""

SET_TIME_BACK: Final = msgspec.msgpack.encode("set the time back")
"""The data of the entry whose time replaces the log's. It is not a batch, so that an earlier
version stops there instead of continuing with another time."""


class SessionCommands(Struct, frozen=True, array_like=True, omit_defaults=True, gc=False):
    """The data of a COMMAND entry: commands that one client proposed together.

    `first` is the sequence number of the first command. The client has received the outcomes of
    all commands below `first_pending`. `proposed_at` is how many commands had been applied when
    these were first proposed, and stays the same on a retry. `sender` is the id of the proposing
    member or person, or "" for a client that is not a member.
    `version` is the number of the release that the commands were written for (`conversion`).
    """

    client: Name
    first: FirstNumber
    first_pending: Count
    commands: tuple[bytes, ...]
    proposed_at: Count = 0
    sender: Name = ""
    version: Count = 0
    expired: tuple[Count, ...] = ()
    """The `call_later` timers that fire. Only a leader's entry without commands has any."""
    is_owner: bool = False
    """See `Context.is_owner`."""
    limits_nesting: bool = False
    """Whether its proposer knows `NestingLimit`. One that does not would report a success."""

    @property
    def sequences(self) -> range:
        return range(self.first, self.first + len(self.commands))


class ClientSession(Struct):
    """The outcomes that a client may still ask for, by sequence number. Stored in snapshots."""

    first_pending: int = field(default=0, name="settled")
    outcomes: dict[int, Outcome] = {}
    last_command: int = field(default=0, name="heard")
    """The value of `Sessions.command_count` after the client's latest command."""
    horizon: int = field(default=0, name="since")
    """The horizon when this session started. Older commands belong to an expired session."""


_ALREADY_ANSWERED: Final = Outcome(FAILED, ALREADY_ANSWERED)

_DROPPED_RESULT: Final = Outcome(FAILED, b"")
_DROPPED_FAILURE: Final = Outcome(EXPIRED, b"")
_DROPPED: Final = {
    _DROPPED_RESULT: Outcome(FAILED, encode_lost_result("was too large to be stored for so long")),
    _DROPPED_FAILURE: Outcome(FAILED, encode_failure(Refused("This change could not be made."))),
}
"""The empty markers that are stored instead of dropped outcomes, and what a retry gets for each."""

_EXPIRED: Final = Outcome(EXPIRED, b"the client's session has expired")

_encode = msgspec.msgpack.Encoder().encode
_decoder = MsgpackDecoder(SessionCommands)


def encode_timer_entry(expired: Iterable[int] = (), *, is_large_draft: bool = False) -> bytes:
    """Encode an entry that only advances the time, and fires these `call_later` timers."""
    sender = LARGE_DRAFT if is_large_draft else ""
    return _encode(SessionCommands("", 0, 0, (), sender=sender, expired=tuple(expired)))


def encode_session_commands(commands: SessionCommands) -> bytes:
    """Encode the data of a COMMAND entry."""
    return _encode(commands)


def decode_session_commands(data: bytes) -> SessionCommands:
    """Decode the data of a COMMAND entry.

    :raises UnsupportedVersion: this version cannot read it. The member must stop, because skipping
        the entry would make its state diverge
    """
    try:
        return _decoder.decode(data)
    except msgspec.DecodeError as error:
        if data == SET_TIME_BACK:
            return SessionCommands("", 0, 0, ())
        raise UnsupportedVersion(f"a log entry cannot be read by this version: {error}") from error


class Sessions(Struct):
    """The sessions of all clients. Only applied entries change them. Stored in snapshots."""

    clients: dict[str, ClientSession] = {}
    command_count: int = field(default=0, name="commands")
    """How many commands were applied."""
    horizon: int = 0
    """The `last_command` of the most recently expired session."""
    max_clients: int = MAX_CLIENTS
    result_bytes: int = 0
    """The size of all stored results."""
    failed_count: int = 0
    """How many commands and timers have raised an exception."""
    unmeasured_levels: int = 0
    """See `NestingLimit`."""
    is_large_draft: bool = False
    """Whether the log has ended a draft's `SaveCheck`."""

    def find_outcomes(self, batch: SessionCommands) -> dict[int, Outcome]:
        """Return the outcomes of the commands that were already applied, by sequence number.

        EXPIRED means that it is impossible to tell. All other commands must be applied now.
        """
        session = self.clients.get(batch.client)
        if session is None:
            expired = batch.proposed_at < self.horizon
            return dict.fromkeys(batch.sequences, _EXPIRED) if expired else {}
        outcomes, first, first_pending = session.outcomes, batch.first, session.first_pending
        expired = batch.proposed_at < session.horizon
        sequences = range(first, first + len(batch.commands))
        if first >= first_pending and not expired and outcomes.keys().isdisjoint(sequences):
            return {}  # The usual case.
        found = {}
        for sequence in sequences:
            if sequence < first_pending:
                found[sequence] = _ALREADY_ANSWERED
            elif (outcome := outcomes.get(sequence)) is not None:
                found[sequence] = _DROPPED.get(outcome, outcome)
            elif expired:
                found[sequence] = _EXPIRED
        return found

    def record(self, batch: SessionCommands, outcomes: Iterable[tuple[int, Outcome]]) -> None:
        """Store new outcomes by sequence number, and remove those that the client has received."""
        session = self.clients.get(batch.client)
        if session is None:
            session = ClientSession(horizon=self.horizon, last_command=self.command_count + 1)
            self.clients[batch.client] = session
            if len(self.clients) > self.max_clients:
                self._expire_oldest(batch.client)
        stored, size, count = session.outcomes, self.result_bytes, self.command_count
        if (first_pending := batch.first_pending) > session.first_pending:
            session.first_pending = first_pending
            # Outcomes are almost sorted. One that follows a higher number is removed a little
            # later.
            for sequence in [*stored]:
                if sequence >= first_pending:
                    break
                size -= len(stored.pop(sequence).data)
        for sequence, outcome in outcomes:
            stored[sequence] = outcome
            size += len(outcome.data)
            count += 1
        self.command_count = session.last_command = count
        self.result_bytes = size
        if size > MAX_STORED_BYTES:
            self._drop_results(session)
        if len(stored) > MAX_OUTCOMES // self.max_clients:  # Not by size, which members differ on.
            self._restart_large_sessions()

    def _drop_results(self, newest: ClientSession) -> None:
        """Drop the oldest results, but remember whether their commands succeeded.

        Otherwise the last result of a departed client would stay in every snapshot.
        """
        sessions = sorted(self.clients.values(), key=lambda session: session.last_command)
        for session in sessions:  # pragma: no branch - it returns at the newest session
            for sequence, outcome in session.outcomes.items():
                if self.result_bytes <= MAX_STORED_BYTES or (
                    session is newest and sequence == next(reversed(session.outcomes))
                ):
                    return
                if outcome.data:
                    failed = outcome.status == FAILED and not is_lost_result(outcome.data)
                    session.outcomes[sequence] = _DROPPED_FAILURE if failed else _DROPPED_RESULT
                    self.result_bytes -= len(outcome.data)

    def _restart_large_sessions(self) -> None:
        """Enforce `MAX_OUTCOMES` on the sessions with more than an equal share, oldest first.

        Otherwise a client that never acknowledges its outcomes would slow down all later commands.
        To its client, a restarted session looks like one that has expired.
        """
        excess = sum(len(session.outcomes) for session in self.clients.values()) - MAX_OUTCOMES
        for session in sorted(self.clients.values(), key=lambda session: session.last_command):
            if excess > 0 and len(session.outcomes) > MAX_OUTCOMES // self.max_clients:
                excess -= len(session.outcomes)
                self.result_bytes -= sum(len(outcome.data) for outcome in session.outcomes.values())
                session.outcomes, session.horizon = {}, session.last_command

    def _expire_oldest(self, newest: str) -> None:
        """Evict a session. A group that holds more than half of them loses one of its own."""
        clients = self.clients
        group = newest[: newest.find("/") + 1]
        names = [name for name in clients if name.startswith(group)]
        if len(names) <= max(1, self.max_clients // 2):
            names = list(clients)
        session = clients.pop(min(names, key=lambda name: clients[name].last_command))
        self.result_bytes -= sum(len(outcome.data) for outcome in session.outcomes.values())
        self.horizon = max(self.horizon, session.last_command)
