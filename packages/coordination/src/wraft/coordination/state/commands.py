"""The commands of `Coordination`. Each has a whole number as its result.

Clients send them, so they are data. In JSON a command is an array: `["put", "colour", "red"]`.
"""

from __future__ import annotations

from typing import Final, TypeAlias

from msgspec import Struct

LEASE_GONE: Final = 0
"""The result of a command whose lease has ended, or never existed."""
CONFLICT: Final = 0
"""The result of a write whose condition was false. Nothing was changed."""

# --- keys and values ------------------------------------------------------------------------------


class Put(Struct, frozen=True, array_like=True, tag="put", gc=False):
    """Set `key` to `value`. Returns the new revision, or `CONFLICT`."""

    key: str
    value: str
    revision: int | None = None
    """Only if the key has this revision; 0: only if it does not exist. None: always."""
    lease: int = 0
    """Delete the key when this lease ends. Without the lease, nothing is changed."""
    ttl: float | None = None
    """Delete the key after so many seconds, unless it is set again before. Excludes `lease`."""


class Delete(Struct, frozen=True, array_like=True, tag="delete", gc=False):
    """Delete `key`. Returns the new revision, or `CONFLICT`, also if there is no such key."""

    key: str
    revision: int | None = None
    """Only if the key has this revision. None: always."""


MAX_DELETED: Final = 1000
"""How many keys one `DeletePrefix` deletes. More would keep all members from other work."""


class DeletePrefix(Struct, frozen=True, array_like=True, tag="delete-prefix", gc=False):
    """Delete the first `MAX_DELETED` keys that begin with `prefix`. Returns how many there were."""

    prefix: str


class Check(Struct, frozen=True, array_like=True, tag="check", gc=False):
    """In a transaction: the condition that `key` has this revision; 0: that it does not exist."""

    key: str
    revision: int


class Holds(Struct, frozen=True, array_like=True, tag="holds", gc=False):
    """In a transaction: the condition that the holder with this fencing token has the lock."""

    lock: str
    token: int


Operation: TypeAlias = Put | Delete | Check | Holds


class Transaction(Struct, frozen=True, array_like=True, tag="transaction"):
    """Do all operations, or none if a condition is false. Returns the new revision, or `CONFLICT`.

    All conditions are checked first. A key that is deleted need not exist.
    """

    operations: tuple[Operation, ...]


class Add(Struct, frozen=True, array_like=True, tag="add", gc=False):
    """Add to the whole number in `key`, which is 0 if there is no such key. Returns the sum."""

    key: str
    amount: int = 1


# --- leases ---------------------------------------------------------------------------------------


class Grant(Struct, frozen=True, array_like=True, tag="grant", gc=False):
    """Start a lease. It ends `ttl` seconds after it was last renewed. Returns its number."""

    ttl: float


class Renew(Struct, frozen=True, array_like=True, tag="renew", gc=False):
    """Start the time of a lease again. Returns 1, or `LEASE_GONE`."""

    lease: int


class Revoke(Struct, frozen=True, array_like=True, tag="revoke", gc=False):
    """End a lease with all that belongs to it. Returns 1, or `LEASE_GONE`."""

    lease: int


class Expire(Struct, frozen=True, array_like=True, tag="expire", gc=False):
    """The leader proposes this when the time of a lease is over. A renewal since then wins."""

    lease: int
    renewals: int


# --- locks ----------------------------------------------------------------------------------------


class Acquire(Struct, frozen=True, array_like=True, tag="acquire", gc=False):
    """Claim a lock. Claims get it in their order.

    Returns the fencing token if the claim has the lock now; a number below 0 if it waits: the
    revision, negated; or `LEASE_GONE`. A repeated command has the same effect as one.
    """

    name: str
    lease: int
    claim: int
    """Identifies this claim among those of the lease. Use each number once."""
    limit: int = 1
    """How many claims can have it at the same time: more than one for a semaphore."""
    owner: str = ""
    """Tells others who has the lock."""


class Release(Struct, frozen=True, array_like=True, tag="release", gc=False):
    """End a claim, also one that waits. Returns 1 if it had the lock, otherwise 0."""

    name: str
    lease: int
    claim: int


# --- queues ---------------------------------------------------------------------------------------


class Push(Struct, frozen=True, array_like=True, tag="push", gc=False):
    """Add an item at the end of a queue. Returns its number."""

    queue: str
    value: str


class Take(Struct, frozen=True, array_like=True, tag="take", gc=False):
    """Take the first item of a queue, or the next one that comes. Results as of `Acquire`.

    The item returns to the queue if the lease ends before `Finish`.
    """

    queue: str
    lease: int
    claim: int


class Finish(Struct, frozen=True, array_like=True, tag="finish", gc=False):
    """End a claim of `Take`. Returns 1 if it had an item, otherwise 0."""

    queue: str
    lease: int
    claim: int
    done: bool = True
    """Whether the item is removed. Otherwise it returns to the front of the queue."""


# --- clients with limited rights ------------------------------------------------------------------

KeyValueCommand: TypeAlias = Put | Delete | DeletePrefix | Transaction | Add
ClientCommand: TypeAlias = (
    KeyValueCommand | Grant | Renew | Revoke | Acquire | Release | Push | Take | Finish
)


class AsCaller(Struct, frozen=True, array_like=True, tag="as"):
    """A command that may use only the leases of this caller. A lease that it grants is one.

    It returns what the command returns, or fails with `PermissionDenied`. The member that serves
    the caller cannot check this: it may not have applied the `Grant` yet.
    """

    caller: str
    command: ClientCommand


Command: TypeAlias = ClientCommand | Expire | AsCaller


def leases_of(command: object) -> tuple[int, ...]:
    """Return the numbers of the leases that a command uses."""
    if isinstance(command, Put):
        return (command.lease,) if command.lease else ()
    if isinstance(command, Transaction):
        return tuple(lease for each in command.operations for lease in leases_of(each))
    lease = getattr(command, "lease", None)
    return () if lease is None else (lease,)
