"""The protocols that you can implement: Transport, Storage and State.

They are structural, so a class needs only the right methods. `wraft.testing.conformance` has a
test suite for each. The smaller protocols that follow each one are optional extensions.
"""

from collections.abc import Callable, Iterable, Sequence
from typing import Any, ClassVar, Protocol, TypeAlias, TypeVar, runtime_checkable

from msgspec import Struct

from wraft.core._checks import check_flag, check_type
from wraft.core._context import Context
from wraft.core._types import NodeId
from wraft.core.errors import InvalidConfig

Command_contra = TypeVar("Command_contra", contravariant=True)
Result_co = TypeVar("Result_co", covariant=True)

# A State with `@command` gives a type checker nothing to infer them from.
Command = TypeVar("Command", default=Any)
Result = TypeVar("Result", default=Any)

# --- transport ---------------------------------------------------------------------------------


class Transport(Protocol):
    """Carries messages between members. It may drop, delay, duplicate or reorder them.

    A message arrives whole or not at all. Members that lose their connection must reconnect.
    A slow or frozen peer must not hinder the others, so peers must not share the limit of a send
    buffer or wait for each other's handshakes.

    `TransportConformance` checks this by cutting and stalling the Python sockets that
    a transport opens. It cannot reach the connections of a C library, uvloop or a browser.

    A transport that runs where the member may leave at any time, such as in a browser window, sets
    the attribute `is_transient = True`. See `Config.voter_priority`.
    """

    max_payload: int
    """The size in bytes of the largest payload that `send` accepts. A `Node` needs at least
    272 KiB, so a transport with smaller packets must split and reassemble messages."""

    async def start(
        self,
        node_id: NodeId,
        deliver: Callable[[NodeId, bytes], None],
        peers_changed: Callable[[frozenset[NodeId]], None],
    ) -> None:
        """Connect as the member `node_id`, without waiting for peers. Called once.

        Both callbacks must be called on the event loop's thread, and never from within `send`.

        :param node_id: usually 16 hexadecimal digits, or a name such as "db1-9c81d2e0". Raise
            `ValueError` for any other id that the transport cannot carry
        :param deliver: call this with the sender and payload of each message. Members trust the
            sender's id, so the transport must authenticate it
        :param peers_changed: call this with the set of connected peers whenever it changes
        """
        ...

    def send(self, peer: NodeId, payload: bytes) -> bool:
        """Send without blocking. Return False if the payload was not sent.

        That includes a peer that is not connected, and a full send buffer. Limit that buffer, so
        that a slow peer cannot exhaust the memory.

        :raises ValueError: the payload is larger than `max_payload`
        """
        ...

    async def stop(self) -> None:
        """Disconnect, and end all tasks and threads. No callback may be called afterwards.

        This must be idempotent, and must work without `start`.
        """
        ...


@runtime_checkable
class FencingTransport(Protocol):
    """A Transport that detects when a member runs twice, from clones of one journal.

    Both incarnations have the same id. Peers must listen only to the one that was started last
    (`docs/explanation/incarnations.md`).
    """

    def set_incarnation(
        self, number: int, nonces: tuple[str, ...], superseded: Callable[[], None]
    ) -> None:
        """Identify this start of the member. Called once, before `start`.

        The callback stops the member permanently, so base it only on what a member says over an
        authenticated connection, never on a message that could be replayed. Call it on the event
        loop's thread, and never from within `send`.

        :param number: increases with each start from a journal; clones may have the same number
        :param nonces: random identifiers (16 hexadecimal digits each) of the journal's latest
            starts, ending with this one
        :param superseded: call this if a newer incarnation of this member is running, if an older
            one was still running after this one started, or if an older one's nonce differs from
            the one that `nonces` has for its number. A peer that knows of an older incarnation
            must report it before any other message. One that predates `nonces` proves nothing
        """
        ...


@runtime_checkable
class SelectiveTransport(Protocol):
    """A Transport that opens only the connections that its member needs.

    Otherwise, members form a full mesh, which is expensive in a large cluster.
    """

    def choose_peers(self, needed: frozenset[NodeId] | None, *, accept_others: bool) -> None:
        """Limit the connections. Two members connect if either needs the other and both accept.

        Called before `start`, and whenever the membership or the leader changes. If none of these
        peers is connected for a while, connect to all peers, because the list may be stale.

        :param needed: the peers that this member needs, or None for all
        :param accept_others: whether to accept connections from other peers too
        """
        ...


@runtime_checkable
class KeepingTransport(Protocol):
    """A Transport whose peers include keepers, which store only so much."""

    def observe_limits(self, callback: Callable[[NodeId, int, int], None]) -> None:
        """Report each keeper's size limit in bytes. Called once, before `start`.

        Call `callback(keeper, limit, available)` on the event loop's thread, before the keeper
        becomes a peer and after each change. `available` is the size that it has space for now, at
        most `limit`. The leader refuses commands that would exceed any keeper's limit, or for which
        no majority has space.
        """
        ...


# --- storage -----------------------------------------------------------------------------------


class Journal(Struct):
    """What `Storage.load` returns.

    Only a lossy storage sets the last two fields. Such a storage may lose its newest unsynced
    records in a crash, provided that what remains is an earlier state of the same journal.
    `docs/explanation/durability.md` describes how to detect the loss.

    :raises InvalidConfig: a value has the wrong type
    """

    records: Sequence[bytes]
    """All records after the checkpoint, in the order in which they were appended."""
    checkpoint: bytes | None = None
    """The latest checkpoint."""
    may_tear: bool = False
    """Whether a crash can leave the last record incomplete, as in a file (a torn write). Such a
    storage must be a `TearingStorage`."""
    unclean_shutdown: bool = False
    """Whether acknowledged records may be missing. It must stay True in later loads until a synced
    record, appended after such a load, is durable. After that, the journal records the loss.
    """
    last_synced: bytes | None = None
    """The newest record appended with `sync=True`, even if `records` contains it."""

    def __post_init__(self) -> None:
        records: object = self.records
        if (
            not isinstance(records, Sequence)
            or isinstance(records, str | bytes)
            or not all(isinstance(record, bytes) for record in records)
        ):
            raise InvalidConfig(f"records is {records!r:.100}, but must be a list of bytes")
        check_type("checkpoint", self.checkpoint, bytes | None, "bytes or None")
        check_type("last_synced", self.last_synced, bytes | None, "bytes or None")
        check_flag("may_tear", self.may_tear)
        check_flag("unclean_shutdown", self.unclean_shutdown)


class Storage(Protocol):
    """Persists a member's journal: a checkpoint and a sequence of records, all opaque bytes.

    The member calls `load` first and `close` last.

    Two optional attributes tell the leader how suitable the member is as a voter. Set
    `is_volatile = True` if the data ends with the process (`Config.is_volatile`), and
    `is_transient = True` if the member may leave at any time (`Config.voter_priority`).
    """

    async def load(self) -> Journal:
        """Return everything stored. Raise an exception with a clear message if it is damaged.

        A storage without checksums may return damaged bytes as they are, because the member
        verifies them. One that verifies its records must verify its checkpoint too.
        """
        ...

    def append(
        self, record: bytes, done: Callable[[Exception | None], None], *, sync: bool = False
    ) -> None:
        """Store a record after all earlier ones.

        Call `done(None)` once the record is durable, either before returning or later on the
        event loop's thread. Callbacks must run in the order of the calls. If the record cannot be
        stored, call `done(error)`, store no part of it, and reject all later records and
        checkpoints, because a journal must have no gaps. This includes those that are already
        queued, and a rejection must wait for earlier callbacks. Earlier records must stay intact.

        :param sync: the record contains a new term, vote or configuration. A lossy storage must
            make it durable before it calls `done`
        """
        ...

    def checkpoint(self, record: bytes, done: Callable[[Exception | None], None]) -> None:
        """Replace everything stored so far with `record`, atomically.

        After a crash the storage must have either all of the old journal or the new checkpoint.
        Call `done` as for `append`. The term and vote in a checkpoint have already been written
        in a synced record.
        """
        ...

    async def close(self) -> None:
        """Release all resources. No `done` of an earlier write may be called afterwards.

        This must be idempotent, and must work without `load`. A program may call it while the
        member is still running, so reject later records with `done(error)`. Once `close` has
        been called, such a rejection need not wait for the callbacks of earlier writes.
        """
        ...


@runtime_checkable
class TearingStorage(Protocol):
    """A Storage in which a crash can leave the last record incomplete."""

    def drop_last(self) -> None:
        """Remove the last record that `load` returned, which the member found to be torn."""
        ...


@runtime_checkable
class BoundedStorage(Protocol):
    """A Storage with a limited size. The member compacts earlier if space runs low."""

    def free_space(self) -> int | None:
        """Return roughly how many more bytes of records fit, or None if that is unknown."""
        ...

    def can_store_checkpoint(self, size: int) -> bool:
        """Whether a checkpoint of `size` bytes certainly fits now.

        The member asks first, because it would have to stop if the storage rejected one.
        """
        ...


class QueueStorage(Protocol):
    """Stores the commands of `Host.enqueue` by number, separately from the journal.

    A change must be durable when the call returns. A lossy storage may lose the newest changes in a
    crash, and with them the latest commands. If one of those was already sent, it may still be
    applied, even after later ones. No command is applied twice, unless 256 other clients have
    written before the restart. A `dict` is a valid, in-memory QueueStorage.
    """

    def items(self) -> Iterable[tuple[int, bytes]]:
        """Return all numbers with their records, in any order."""
        ...

    def __setitem__(self, number: int, record: bytes, /) -> None:
        """Store a record, replacing any earlier one. If that fails, raise and change nothing."""
        ...

    def __delitem__(self, number: int, /) -> None:
        """Delete a record."""
        ...


# --- state -------------------------------------------------------------------------------------


class ApplyState(Protocol[Command_contra, Result_co]):
    """The low-level hook beneath `@command`: one method for all of your own command types."""

    def apply(self, command: Command_contra, context: Context, /) -> Result_co:
        """Change the state and return a result.

        This must be deterministic: the same commands in the same order must produce the same state
        and results on every member, and after every restart. Do not use clocks, random numbers or
        I/O; `context` provides the time and random numbers.

        If it raises an exception, its changes are rolled back, and the caller of `Node.propose`
        gets `Refused` or `CommandFailed`.

        `MemoryError` and `RecursionError` are not treated as results, because they depend on
        the machine and the Python version. The member stops applying entries (`StateFailed`) and
        retries after a restart. If no member can apply a command, including when `apply` hangs or
        kills the process, the cluster is blocked until an operator skips it
        (`docs/how_to/skip_an_entry.md`).

        Annotate the command and the result with types that msgspec can encode.
        """
        ...


class HasApplyState(Protocol[Command_contra, Result_co]):
    """Annotates `self` in the overloads that take their types from the State's `apply`."""

    @property
    def state(self) -> ApplyState[Command_contra, Result_co]: ...


@runtime_checkable
class RecoveryAwareState(Protocol):
    """A State that is notified when its cluster is recovered from a backup or a survivor.

    Such a recovery can lose commands (`wraft.core.recovery`), so a State that issues
    increasing numbers, such as fencing tokens, could otherwise issue the same number twice.
    """

    def on_forced_recovery(self, forced_at: int, /) -> None:
        """Change the state after the survivor's last command. It must be deterministic.

        :param forced_at: microseconds since 1970, by the clock of the machine that forced the new
            cluster. Continue numbering from this value. If fewer than a million numbers are issued
            per second, it exceeds all lost ones, even if a backup is restored twice
        """
        ...


@runtime_checkable
class SizedState(Protocol):
    """A State that stops growing at the quota (`docs/how_to/quota.md`).

    Other States only raise the quota alarm, when their snapshot is too large. Both methods must be
    deterministic and free of side effects.
    """

    def state_size(self) -> int:
        """Return the approximate size of a snapshot, in bytes.

        Called for every log entry, so keep a running total instead of measuring. As long as it
        raises an exception, the State is treated as if it were not a `SizedState`.
        """
        ...

    def grows_with(self, command: Any, /) -> bool:
        """Whether this command would make the state larger. Called only at the quota.

        If so, it is not applied, and its caller gets `QuotaExceeded`.
        """
        ...


@runtime_checkable
class ComparedState(Protocol):
    """A State that defines what members compare (`docs/explanation/corruption.md`).

    By default, members compare the fields of a State; a `SnapshotState` is not compared at all.
    """

    def compared(self) -> object:
        """Return a value that msgspec can encode, and that is equal for equal states.

        Order is ignored in sets, but matters in dicts. `self.snapshot()` will do if equal states
        always produce equal bytes. This must not change the state.
        """
        ...


@runtime_checkable
class SnapshotState(Protocol):
    """A State that defines what its snapshots contain. Make it a `ComparedState`, too."""

    def snapshot(self) -> bytes:
        """Return everything that `apply` depends on. Equal states should yield equal bytes."""
        ...

    def restore(self, data: bytes) -> None:
        """Replace the whole state with one that `snapshot` returned.

        Raise an exception with a clear message if the format of `data` is unknown: the member
        then stops.
        """
        ...


class _Dataclass(Protocol):
    __dataclass_fields__: ClassVar[dict[str, Any]]


State: TypeAlias = ApplyState[Any, Any] | Struct | _Dataclass | SnapshotState
"""The replicated state machine: an object with `@command` methods, or with `apply`.

Its snapshots contain the fields of a `msgspec.Struct` or a dataclass. Any other State must also
be a `SnapshotState`. To change its code while a cluster runs, see `docs/how_to/updates.md`.
"""

S_co = TypeVar("S_co", bound=State, covariant=True)
