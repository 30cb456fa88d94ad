"""The exceptions of wraft-core.

RaftError
|-- InvalidConfig              an argument or setting has a wrong type or value
|-- InvalidUse                 a call from the wrong thread or event loop, or in the wrong order
|-- InvalidState               the State cannot be used, for example without annotations
|-- NondeterminismError        a test or a draft found that replicas would differ
|-- TooLarge                   a command or a message is larger than allowed
|-- TimedOut                   a condition did not come true in time
|-- Unavailable                the cluster did not confirm the call; try again later
|   |-- Overloaded             too many requests are pending; nothing was done
|   |-- NoLeader               no leader was found in time; nothing was done
|   `-- OutcomeUnknown         the command may or may not be applied
|-- ResultLost                 the command was applied, but its result is missing; do not repeat it
|-- OperationRefused           an administrative request was rejected
|-- CommandFailed              State.apply raised an exception for this command
|   |-- Refused                the State refused the command, which is a normal outcome
|   |-- UnstorableValue        in a draft or a test; also a NondeterminismError
|   `-- QuotaExceeded          the state is full, and this command would make it larger
|-- QueryFailed                a member could not answer a client's query
|-- StateFailed                this member cannot apply an entry, so it answers no reads
|-- Stopped                    the member is not running
|   |-- Removed                it was removed from the cluster
|   |-- Diverged               a keeper was rolled back, and others wrote a second history
|   |-- WrongApp               the cluster or the journal belongs to another app, or is a draft
|   `-- Superseded             another copy of its journal has been used
|-- MalformedMessage           a peer's message cannot be decoded, and was dropped
|-- TransportFailed            the transport cannot start, or has broken its contract
|-- StorageError               the journal cannot be used or written; the member stops
|   |-- UnsupportedVersion     a later version wrote the journal, snapshot or message
|   |   `-- MissingRelease     the cluster uses a release of the app that this program lacks
|   |-- JournalDamaged         a record is damaged or missing
|   |-- WrongJournal           the journal belongs to another member or cluster
|   |-- StorageInUse           another process or tab has the journal open
|   |-- StorageFull            the disk or the browser's quota is used up
|   `-- StorageFailed          the storage rejected a write, or the browser provides none
`-- InvariantBroken            a bug in this package; the member stops
"""

from wraft.core._redaction import hide_tokens


class RaftError(Exception):
    """The base class of the errors that a node, a member, a client or a lock can raise."""


class InvalidConfig(RaftError, ValueError, TypeError):
    """An argument or setting has a wrong type or value. The message says what is allowed.

    Every bad argument raises this, including a command that the State does not accept. Packages
    that do not depend on wraft-core, such as the transports, raise one of its built-in bases.
    """

    def __init__(self, message: str) -> None:
        super().__init__(hide_tokens(message))


class InvalidUse(RaftError, RuntimeError):
    """A call came from the wrong thread or event loop, or in the wrong order. Nothing was done."""


class InvalidState(RaftError, TypeError):
    """The State cannot be used. The message lists each problem, with its line and a remedy."""


class NondeterminismError(RaftError, AssertionError):
    """The replicas of a State would differ. The message names the line or field, and the fix.

    Only `StateChecks` reports it: the test tools raise it, and a draft logs it.
    """


class TooLarge(RaftError, ValueError):
    """A command, a message or a reply is too large, and was not proposed or sent.

    The limit is 256 KiB for an encoded command, and 16 KiB for `Node.send_message`.
    """


class TimedOut(RaftError, TimeoutError):
    """A condition did not come true in time, or a lock did not become free. Nothing was changed."""


class Unavailable(RaftError):
    """The cluster did not confirm the call, so try again later. A web app answers with HTTP 503.

    Nothing was done, unless this is an `OutcomeUnknown`. In that case, repeat a command only if
    it is idempotent.
    """


class Overloaded(Unavailable):
    """Too many requests are pending, so nothing was done. Retry when some have finished.

    :param what: what is pending; without a `limit`, the whole message
    """

    def __init__(self, what: str, limit: int | None = None) -> None:
        message = f"too many {what} are pending, the limit is {limit}: try again later"
        super().__init__(what if limit is None else message)


class CommandFailed(RaftError):
    """A command raised an exception. The message includes it, and members log its traceback."""


class Refused(CommandFailed):
    """Raised by a command to say no: `raise Refused("This slot is taken.")`.

    The proposer receives an exception of the same class, with the same message. This is a normal
    outcome and is not logged. Any changes that the command made to the state or its timers are
    rolled back. The attributes of a subclass arrive if they are small, and annotated in the class
    or in `__init__`. Reading one that did not arrive raises `AttributeError`.
    """


class UnstorableValue(CommandFailed, NondeterminismError):
    """A command has left a value that breaks its annotation, or one object in two places.

    Only a draft and the test tools raise this, because they check the State after each command.
    A real cluster acknowledges the command and keeps the value, and can then take no snapshot.
    """

    @classmethod
    def because(cls, reason: str) -> UnstorableValue:
        """Return the error with the same warning, wherever the value was found."""
        return cls(
            f"{reason}. Only drafts and tests notice this immediately: a real cluster would have "
            "kept the value, so correct the command"
        )


class QuotaExceeded(CommandFailed):
    """The state has reached its quota, so no member has applied this command.

    In a kept cluster, it can also mean that the command would exceed a keeper's size limit.
    Commands that do not make the state larger still work: see `docs/how_to/quota.md`.
    """


class QueryFailed(RaftError):
    """A query modifies the State, or a member could not answer a client's query.

    The latter raised an exception, took too long, or has a result that cannot be sent.
    """


class OperationRefused(RaftError):
    """An administrative request was rejected: see `Admin` and `force_new_cluster`.

    The message says why. The voters and the leader are unchanged, although a membership change may
    leave behind new learners that did not catch up in time.
    """


class StateFailed(RaftError):
    """This member cannot apply an entry or a snapshot, so its state is stale.

    Either a newer program wrote it, or a command ran out of memory or stack. The member still
    stores entries, votes and accepts proposals, but serves no reads. Read from another member, and
    restart this one with the newest program to continue where it stopped.

    If no member can apply the log, proposals fail with `OutcomeUnknown`. They may be applied
    later, unless an operator skips their entry: see `docs/how_to/skip_an_entry.md`.
    """


class NoLeader(Unavailable):
    """No leader was found in time. The command is not applied, or nothing was read.

    `leader` is the last known leader, or None.
    """

    def __init__(self, message: str, leader: str | None = None) -> None:
        hint = "" if leader is None else f"; the last known leader is {leader}"
        super().__init__(message + hint)
        self.leader = leader


class OutcomeUnknown(Unavailable):
    """The command may have been applied, may be applied later, or may never be applied.

    The call timed out, the member stopped, or the client's session expired.
    """


class ResultLost(RaftError):
    """The command was applied, but its result is missing. Repeating it would apply it again.

    The result was too large, did not match its annotation, or has another type in this program
    than in the cluster's release.
    """


class Stopped(RaftError):
    """The member is not running: it has not been started yet, or it has stopped."""


class Removed(Stopped):
    """This member was removed from the cluster and has stopped. Its state stays readable.

    To rejoin, start it with an empty storage and a new id.
    """


class WrongApp(Stopped):
    """The cluster or the journal belongs to another app. The message names both. Nothing changed.

    An app is named after its State class, unless that defines `app_name: ClassVar[str]`.
    This is also raised if a member that expects real data finds a draft, or vice versa.
    """


_SUPERSEDED = (
    "another copy of this member's journal has been used, so this member has stopped permanently; "
    "to rejoin, start it with an empty storage and a new id"
)


class Superseded(Stopped):
    """Another copy of this member's journal has been used, so this one may be out of date.

    The member has stopped and cannot be started again. Its state stays readable. To rejoin, start
    it with an empty storage and a new id.
    """

    def __init__(self, message: str = _SUPERSEDED) -> None:
        super().__init__(message)


class Diverged(Stopped):
    """This member has stopped because its history conflicts with a keeper's or a leader's.

    A keeper was rolled back, by a restore or deliberately, and other members continued from that
    point. This member discards nothing, and its state remains readable.
    """


class MalformedMessage(RaftError):
    """A peer sent a message that cannot be decoded. It was dropped."""


class TransportFailed(RaftError, OSError):
    """The transport cannot start, for example because its address is in use, or it is faulty."""


class StorageError(RaftError):
    """The journal cannot be used or written. The member stops, and the journal is left intact.

    The message says what happened, what is intact, and what to do. A storage raises this base class
    if access is denied, or if the journal has been removed or is not open.
    """


class UnsupportedVersion(StorageError):
    """A message, journal or snapshot was written by a later version. Update this program."""


class MissingRelease(UnsupportedVersion):
    """The cluster uses the release `number` of the app, and this program cannot run it."""

    def __init__(self, message: str, number: int = 0) -> None:
        super().__init__(message)
        self.number = number


class JournalDamaged(StorageError):
    """A record of the journal is damaged or missing. The message says which."""


class WrongJournal(StorageError):
    """The journal belongs to another member or cluster, or the file is not a journal."""


class StorageInUse(StorageError):
    """Another process, tab or storage object has the journal open."""


class StorageFull(StorageError):
    """The disk is full, or the browser's quota for this site is used up."""


class StorageFailed(StorageError):
    """The storage rejected a write, or the browser provides no durable storage for this page."""


class InvariantBroken(RaftError):
    """A bug in this package. The member stops, to avoid harming the others."""
