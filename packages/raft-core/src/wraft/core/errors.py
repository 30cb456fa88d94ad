"""All errors of this package.

RaftError
|-- CallerError                the call was wrong, or cannot be served now
|   |-- InvalidConfig          an argument or setting has a wrong type or value
|   |-- WrongThread            a node was called from another thread or event loop
|   |-- InvalidState           the State cannot be used, for example without annotations
|   |-- ProposalTooLarge       the command is larger than allowed
|   |-- MessageTooLarge        the data of a message is larger than allowed
|   |-- Overloaded             too much is pending; try again later
|   |-- CommandFailed          State.apply raised an exception for this command
|   |-- ConfigurationRefused   a change of members was refused
|   |-- TransferRefused        a transfer of leadership was refused or failed
|   |-- RecoveryRefused        there is nothing to recover, or it was not confirmed
|   |-- StateFailed            this member cannot apply an entry, so it answers no reads
|   |-- ClusterVersionTooLow   a member must be updated before the cluster can take this command
|   |-- NoLeader               no leader was found in time; nothing was done
|   |-- OutcomeUnknown         no answer in time: the command may be applied or not
|   |   |-- SessionExpired     as above, because the client's session has expired
|   |   `-- StoppedMeanwhile   as above, because the member stopped. Also a Stopped
|   `-- Stopped                the member does not run
|       |-- Removed            it was removed from the cluster
|       |   `-- ClusterReplaced  another cluster goes on in place of its cluster
|       `-- Superseded         a newer incarnation runs from a clone of its journal
|-- PeerError                  a peer sent an invalid message, which was dropped
|   |-- MalformedMessage       it cannot be decoded
|   `-- UnsupportedVersion     a later version wrote it. Also a StorageError, for journals
|-- StorageError               the journal cannot be used or written; the member stops
|   |-- JournalDamaged         a record is damaged or missing
|   |-- WrongJournal           the journal belongs to another member or cluster
|   |-- StorageInUse           another process or tab has the journal open
|   |-- StorageUnavailable     the browser has no such storage for this page
|   |-- StorageFull            the disk or the browser's quota is used up
|   `-- StorageFailed          the storage refused a write
`-- InvariantBroken            a bug in this package; the member stops
"""

from collections.abc import Mapping


class RaftError(Exception):
    """The base of all errors of wraft-core."""


class CallerError(RaftError):
    """The call was wrong, or cannot be served now."""


class InvalidConfig(CallerError, ValueError):
    """An argument or setting has a wrong type or value. The message says what is allowed."""


class WrongThread(CallerError, RuntimeError):
    """A node was called from another thread or event loop. Nothing was done.

    Other threads can use ``Node.blocking``.
    """


class InvalidState(CallerError, TypeError):
    """The State cannot be used. The message says what to change."""


class ProposalTooLarge(CallerError, ValueError):
    """The encoded command is larger than ``Config.max_proposal_bytes``. It was not proposed."""

    def __init__(self, size: int, limit: int) -> None:
        super().__init__(f"the command has {size} bytes, but max_proposal_bytes is {limit}")
        self.size = size
        self.limit = limit


class MessageTooLarge(CallerError, ValueError):
    """The data for ``Node.send_message`` is too large. It was not sent."""

    def __init__(self, size: int, limit: int) -> None:
        super().__init__(f"the message has {size} bytes, but the limit is {limit}")
        self.size = size
        self.limit = limit


class Overloaded(CallerError):
    """Too much is pending, so nothing was done. Try again after earlier requests have ended."""

    def __init__(self, what: str, limit: int) -> None:
        super().__init__(f"too many {what} are pending, the limit is {limit}: try again later")
        self.what = what
        self.limit = limit


class CommandFailed(CallerError):
    """``State.apply`` raised an exception for this command, on every member.

    The message contains it. Also raised if the result has another type than ``apply`` says.
    """


class ConfigurationRefused(CallerError):
    """The change of members was refused. The message says why.

    No voter was changed. There may be new learners, if they could not catch up in time.
    """


class TransferRefused(CallerError):
    """The leadership was not transferred. The message says why. You can try again."""


class RecoveryRefused(CallerError):
    """The cluster was not recovered from a survivor. The message says why. Nothing was changed."""


class ClusterVersionTooLow(CallerError):
    """Some members could not apply this command, so it was not proposed. Update them first.

    ``needed`` is the version of the state that the command needs, ``version`` the one that the
    cluster uses, and ``members`` are those that support only an older one than needed, with the
    latest version that each supports.

    If an earlier attempt of the same call is still on its way when the cluster raises its version,
    the command can be applied after all.
    """

    def __init__(self, needed: int, version: int, members: Mapping[str, int]) -> None:
        self.needed = needed
        self.version = version
        self.members = {name: latest for name, latest in members.items() if latest < needed}
        names = ", ".join(f"{name} (version {latest})" for name, latest in self.members.items())
        if needed <= version:
            advice = (
                "the leader cannot read this command: update that member, and give new types of "
                "commands a state_version"
            )
        elif names:
            advice = f"update {names}"
        else:
            advice = "all members are updated: try again, or upgrade the state if that is manual"
        super().__init__(
            f"the command needs version {needed} of the state, but the cluster uses version "
            f"{version}: {advice}"
        )


class StateFailed(CallerError):
    """This member cannot apply an entry or a snapshot, so its state is out of date.

    Either a newer program wrote it, or ``State.apply`` ran out of memory or stack. The member still
    stores entries, votes and takes proposals, but answers no reads. Read at another member, and
    restart this one with the newest program: it continues where it stopped.

    If no member can apply the log, proposals end with this error as well. They may be applied
    later: see ``docs/how_to/updates.md``.
    """


class NoLeader(CallerError):
    """No leader was found in time. The command is not applied, or nothing was read.

    ``leader`` is the last known leader, or None.
    """

    def __init__(self, sentence: str, leader: str | None = None) -> None:
        hint = "" if leader is None else f"; the last known leader is {leader}"
        super().__init__(sentence + hint)
        self.leader = leader


class OutcomeUnknown(CallerError):
    """There was no answer in time. The command may be applied already, later or never."""


class SessionExpired(OutcomeUnknown):
    """The client's session has expired. The command may have been applied before that."""


class Stopped(CallerError):
    """The member does not run: it was not started yet, or it has stopped."""


class StoppedMeanwhile(OutcomeUnknown, Stopped):
    """The member stopped before the answer. The command may be applied already, later or never."""


class Removed(Stopped):
    """This member was removed from the cluster and has stopped. Its state stays readable.

    To rejoin, start it with an empty storage and a new id.
    """


class ClusterReplaced(Removed):
    """Another cluster goes on in place of this member's: see ``Admin.replace_cluster``.

    Its state stays readable. The other cluster has none of its data.
    """


_SUPERSEDED = (
    "a newer incarnation of this member runs from a copy of its journal, so this one has stopped "
    "for ever. Use the newer one, or start here with an empty storage and a new id"
)


class Superseded(Stopped):
    """A newer incarnation of this member runs from a clone of its journal.

    This one has stopped and cannot be started again. Its state stays readable.
    """

    def __init__(self, sentence: str = _SUPERSEDED) -> None:
        super().__init__(sentence)


class PeerError(RaftError):
    """A peer sent an invalid message. It was dropped."""


class MalformedMessage(PeerError):
    """A message cannot be decoded."""


class StorageError(RaftError):
    """The journal cannot be used or written. The member stops, and the journal stays as it is.

    The message says what happened, what is intact, and what to do. A storage raises this class
    itself if the system refuses access, if the journal was removed, or if it is not open.
    """


class UnsupportedVersion(PeerError, StorageError):
    """A message, journal or snapshot was written by a later version. Update this program."""


class JournalDamaged(StorageError):
    """A record of the journal is damaged or missing. The message says which."""


class WrongJournal(StorageError):
    """The journal belongs to another member or cluster, or the file is no journal."""


class StorageInUse(StorageError):
    """Another process, tab or storage object has the journal open."""


class StorageUnavailable(StorageError):
    """The browser has no such storage for this page, or none that is durable."""


class StorageFull(StorageError):
    """The disk is full, or the browser's quota for this site is used up."""


class StorageFailed(StorageError):
    """The storage refused a write: it is full, for example."""


class InvariantBroken(RaftError):
    """A bug in this package. The member stops, because it could harm the others."""
