"""The commands of `Coordination`. Each one returns an integer.

They are plain data, so that clients can send them. In JSON a command is an array: `["put",
"colour", "red"]`.
"""

from typing import Final, TypeAlias

from msgspec import Struct

LEASE_GONE: Final = 0
"""The result of a command whose lease has ended, or never existed."""
CONFLICT: Final = 0
"""The result of a write whose condition was false. Nothing was changed."""


class _Command(Struct, frozen=True, array_like=True, forbid_unknown_fields=True):
    """Decoding an unknown field, which has no type, could take a member seconds."""


# --- keys and values ------------------------------------------------------------------------------


class Put(_Command, frozen=True, tag="put", gc=False):
    """Set `key` to `value`. Returns the new revision, or `CONFLICT`."""

    key: str
    value: str
    revision: int | None = None
    """If set, write only if the key has this revision. 0 means that it must not exist."""
    lease: int = 0
    """Delete the key when this lease ends. If the lease does not exist, nothing is changed."""
    ttl: float | None = None
    """Delete the key after this many seconds, unless it is set again. Not allowed with `lease`."""


class Delete(_Command, frozen=True, tag="delete", gc=False):
    """Delete `key`. Returns the new revision, or `CONFLICT` (including for a missing key)."""

    key: str
    revision: int | None = None
    """If set, delete only if the key has this revision."""


MAX_DELETED: Final = 1000
"""How many keys one `DeletePrefix` deletes. More would stall all members."""


class DeletePrefix(_Command, frozen=True, tag="delete-prefix", gc=False):
    """Delete the first `MAX_DELETED` keys that begin with `prefix`. Returns how many there were."""

    prefix: str


class Check(_Command, frozen=True, tag="check", gc=False):
    """A transaction condition: `key` has this revision, or does not exist if `revision` is 0."""

    key: str
    revision: int


class Holds(_Command, frozen=True, tag="holds", gc=False):
    """A transaction condition: `lock` is still held with this fencing token."""

    lock: str
    token: int


Operation: TypeAlias = Put | Delete | Check | Holds


class Transaction(_Command, frozen=True, tag="transaction"):
    """Apply all operations if all conditions hold. Returns the new revision, or `CONFLICT`.

    All conditions are checked first. A key that is deleted need not exist.
    """

    operations: tuple[Operation, ...]


class Add(_Command, frozen=True, tag="add", gc=False):
    """Add to the integer in `key`, treating a missing key as 0. Returns the sum."""

    key: str
    amount: int = 1


# --- leases ---------------------------------------------------------------------------------------


class Grant(_Command, frozen=True, tag="grant", gc=False):
    """Start a lease. It ends `ttl` seconds after it was last renewed. Returns its number."""

    ttl: float


class Renew(_Command, frozen=True, tag="renew", gc=False):
    """Restart the timer of a lease. Returns 1, or `LEASE_GONE`."""

    lease: int


class Revoke(_Command, frozen=True, tag="revoke", gc=False):
    """End a lease and everything attached to it. Returns 1, or `LEASE_GONE`."""

    lease: int


class Expire(_Command, frozen=True, tag="expire", gc=False):
    """Proposed by the leader when a lease times out. Ignored if the lease was renewed since."""

    lease: int
    renewals: int


# --- locks ----------------------------------------------------------------------------------------


class Acquire(_Command, frozen=True, tag="acquire", gc=False):
    """Claim a lock. Claims are granted in order, and repeating the command has no further effect.

    Returns the fencing token if the lock was granted, the negated revision if the claim is waiting,
    or `LEASE_GONE`.
    """

    name: str
    lease: int
    claim: int
    """Identifies this claim among those of the lease. Use each number once."""
    limit: int = 1
    """How many claims can hold the lock at the same time: more than one for a semaphore."""
    owner: str = ""
    """The holder's name, as reported to others."""


class Release(_Command, frozen=True, tag="release", gc=False):
    """End a claim, even a waiting one. Returns 1 if it held the lock, otherwise 0."""

    name: str
    lease: int
    claim: int


# --- queues ---------------------------------------------------------------------------------------


class Push(_Command, frozen=True, tag="push", gc=False):
    """Add an item at the end of a queue. Returns its number."""

    queue: str
    value: str


class Take(_Command, frozen=True, tag="take", gc=False):
    """Take the first item of a queue, or wait for one. Returns the same as `Acquire`.

    The item returns to the queue if the lease ends before `Finish`.
    """

    queue: str
    lease: int
    claim: int


class Finish(_Command, frozen=True, tag="finish", gc=False):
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


class AsCaller(_Command, frozen=True, tag="as"):
    """A command limited to one caller's leases. Leases that it grants belong to the caller.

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
