"""The copies of clusters in a database, and the limits on their size.

A leader cannot withdraw a rejected entry. All later entries queue behind it, including the next
leader's no-op and the configuration that removes the keeper. A limit therefore blocks only *new
commands*: those of the current term that have no other kind of entry in their message. All other
entries may use a reserve, and so may a snapshot, which needs space before it frees any. A leader
whose entries are rejected takes a snapshot (see `wraft.core._consensus.extensions.keepers`).
Only a command can shrink a state, and the keeper cannot tell which one does. So commands may use
most of the reserve, which is for the log and for deletions, but wait ever longer near its end.

The leader keeps the state within `Limits.copy_bytes` (`wraft.core._driver.state.keeper_limit`). If
a copy is above that, because the operator has lowered it, the reserve begins at the copy's size.
This is granted once for each new limit, and shrinks with the copy, so a leader that lies cannot
make it grow step by step.

Reserves are not shared, because the keeper cannot tell a real election from an attacker's. Each
copy has an *allowance*: its size plus `OWN_RESERVE`. `Limits.total_bytes` counts the allowance
twice, to leave space for an incoming snapshot. On a full keeper no allowance grows, but each copy
can still use its own. The same applies to the copies of an address that has used up its share.

Before it comes to that, leaders are told how large a state there is still space for
(`StoredCopy.available_bytes`), and refuse growth. That leaves `_HEADROOM` for large deletions. It
is only advice: if others use up the headroom, small deletions still fit into `OWN_RESERVE`.
"""

import logging
import secrets
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from typing import Final, TypeAlias
from zlib import crc32

import msgspec
from msgspec import Struct
from msgspec.structs import replace

from wraft.core import MsgpackDecoder, NodeId
from wraft.core._keeper import Keeper, KeeperReply, KeeperRequest, KeeperState
from wraft.core._types import COMMAND, Entry, Index, Term
from wraft.core._wire.messages import AppendEntries, Header, InstallSnapshot, SnapshotReply
from wraft.keeper._database import Database, DatabaseError
from wraft.transport.keeper.frames import SEAL_BYTES, keeper_id_of

logger = logging.getLogger("wraft.keeper")

ROW_BYTES: Final = 128
"""The overhead charged per entry or chunk, for its row and its index item."""
COPY_BYTES: Final = 4096
"""The size charged for the row of a copy or marker. Every field of its `KeeperState` is bounded."""
OWN_RESERVE: Final = 32 << 10
"""Enough for about a hundred elections, or for the configurations that replace the keeper."""
_EMPTY_COPY: Final = COPY_BYTES + 2 * OWN_RESERVE
SMALLEST_RESERVE: Final = 1 << 20
_HEADROOM: Final = 4 << 20
"""The end of the total and of each share, which new copies and growing states leave free. Two of
the largest commands fit, each counted twice."""
DISK_RESERVE: Final = 64 << 20
"""For the write-ahead log."""

FULL: Final = (
    "The server that keeps the copy is full, so it cannot accept changes. Nothing is lost. Tell"
    " the owner of the site."
)

_SHARE_USED: Final = (
    "The copies that were created from one network have used up its share of the space on the"
    " server. Nothing is lost. Tell the owner of the site."
)
_SHARE_STEP: Final = 8192
"""A share is checked only when an allowance passes a multiple of this, because that is slow."""
_QUOTA_SECONDS: Final = 3.0
"""How long commands wait at least above the quota, while their member is told why."""
_PARTS: Final = 64
"""Rows of `keeper_totals`."""
_LARGEST_PAGE: Final = 512
"""Entries that one statement reads."""

Version: TypeAlias = tuple[object, ...]
"""The columns of a copy on which the reply to a heartbeat depends."""

_encode: Final = msgspec.msgpack.Encoder().encode
_decode_state: Final = MsgpackDecoder(KeeperState).decode


class Limits(Struct, frozen=True, kw_only=True):
    """The limits of a keeper. `wraft introducer --help` has their defaults."""

    copy_bytes: int
    """The size of one cluster's state. The reserve for its log is the same size, at least 4 MiB."""
    total_bytes: int
    """The size of all copies, including their reserves."""
    address_copies: int
    """New copies per day for one client address."""
    days: int
    """Copies that are unused for this many days are deleted. 0 keeps them forever."""
    room_members: int
    address_percent: int = 5
    """The share of the space for all copies that one client address has created."""
    room_viewers: int = 1000
    """Concurrent viewers per cluster."""


class RejectionError(Exception):
    """A request was rejected and has changed nothing. See `Rejection` for the fields."""

    def __init__(self, reason: str, message: str) -> None:
        super().__init__(message)
        self.reason = reason
        self.message = message


def choose_part() -> int:
    """Return the row of `keeper_totals` for a new process."""
    return secrets.randbelow(_PARTS)


class Transaction:
    """The copies of some rooms, from the `begin` of a transaction to its `commit`.

    :param today: the number of days on which the keeper has run
    :param notes_use: whether to record that a copy was used today, even if nothing else changes
    """

    def __init__(
        self,
        database: Database,
        limits: Limits,
        rooms: Collection[bytes],
        *,
        today: int,
        notes_use: bool = True,
    ) -> None:
        self.database = database
        self.limits = limits
        self._today = today
        self._notes_use = notes_use
        self._added_copies = 0
        self._added_bytes = 0
        self._totals: tuple[int, int] | None = None
        self._capacity: float | None = None
        self._copies: dict[bytes, StoredCopy] = {}
        database.begin(rooms)
        if rooms:
            for room, *row in database.execute(
                "SELECT room, owner, number, proof, state, checksum, used, incoming, allowance, day"  # noqa: S608  no values
                f" FROM keeper_copies WHERE room IN ({', '.join('?' * len(rooms))})",
                tuple(rooms),
            ):
                self._copies[room] = StoredCopy(self, *row)

    def find(self, room: bytes) -> StoredCopy | None:
        """Return the copy of one of the rooms. That counts as a use."""
        copy = self._copies.get(room)
        if copy is not None and not copy.is_intact:  # It could vote twice.
            raise DatabaseError(
                f"the copy {copy.keeper_id} is damaged beyond repair. Remove it with `wraft keeper"
                " delete`, so that its members can restore it"
            )
        if copy is not None and self._notes_use:
            copy.day = max(copy.day, self._today)
        return copy

    def peek(self, room: bytes) -> StoredCopy | None:
        """Like `find`, but it does not keep the copy from expiring."""
        return self._copies.get(room)

    def versions(self, rooms: Sequence[bytes]) -> dict[bytes, Version]:
        """Return the committed `StoredCopy.version` of any rooms. They are not locked."""
        rows = self.database.execute(
            "SELECT room, number, proof, state, checksum FROM keeper_copies"  # noqa: S608  no values
            f" WHERE room IN ({', '.join('?' * len(rooms))})",
            tuple(rooms),
        )
        return {row[0]: tuple(row[1:]) for row in rows}

    def create(self, room: bytes, address: str | None = None) -> StoredCopy:
        """Start an empty copy in a room that has none. It counts towards the share of `address`.

        :raises RejectionError: the keeper is full, or the share is used up
        """
        owner = None if address is None else _checksum(address) & 0xFFFF
        # In the headroom, a cluster that works without a keeper could no longer grow.
        self.take_space(_EMPTY_COPY, owner, spares_headroom=True)
        number = secrets.randbits(63)
        secret = secrets.token_bytes(32)
        head = (number, secret, _encode(KeeperState()))
        row = (*head, _checksum(*head), 0, 0, OWN_RESERVE, self._today)
        self.database.execute(
            "INSERT INTO keeper_copies VALUES (?,?,?,?,?,?,?,?,?,?)", (room, *row, owner)
        )
        self._added_copies += 1
        copy = self._copies[room] = StoredCopy(self, owner, *row)
        return copy

    def delete(self, room: bytes) -> None:
        copy = self._copies.pop(room)
        copy.close()
        self.database.execute("DELETE FROM keeper_copies WHERE number = ?", (copy.number,))
        self._added_copies -= 1
        self.free_space(COPY_BYTES)

    def find_expired(self, most: int) -> list[bytes]:
        """Return rooms for `expire`. They are not locked."""
        if not self.limits.days:
            return []
        rows = self.database.execute(
            "SELECT room FROM keeper_copies WHERE day < ? ORDER BY day LIMIT ?",
            (self._today - self.limits.days, most),
        )
        return [room for (room,) in rows]

    def expire(self, room: bytes) -> bool:
        """Delete the copy of a room if it is still unused. Return whether it was."""
        copy = self._copies.get(room)
        if copy is None or copy.day >= self._today - self.limits.days:
            return False
        self.delete(room)
        return True

    def totals(self) -> tuple[int, int]:
        """Return the number of all copies, and their bytes."""
        if self._totals is None:
            ((copies, size),) = self.database.execute(
                "SELECT SUM(copies), SUM(size) FROM keeper_totals"
            )
            self._totals = int(copies or 0), int(size or 0)
        return self._totals[0] + self._added_copies, self._totals[1] + self._added_bytes

    def take_space(self, size: int, owner: int | None, *, spares_headroom: bool = False) -> None:
        """Reserve space for new bytes.

        :raises RejectionError: the keeper is full, or `owner` has used up its share
        """
        for free, headroom, reason, message in self._budgets(owner):
            if size > free - (headroom if spares_headroom else 0):
                raise RejectionError(reason, message)
        self._added_bytes += size

    def spare_space(self, owner: int | None) -> int:
        """Return the free bytes outside the headroom; negative if some of that is in use."""
        return int(min(free - headroom for free, headroom, *_ in self._budgets(owner)))

    def _budgets(self, owner: int | None) -> Iterator[tuple[float, float, str, str]]:
        """Yield the free bytes, the headroom and the rejection of the total, then of the share."""
        if self._capacity is None:
            # Pages can be half empty, so what is counted can take twice as much of the disk.
            self._capacity = (self.database.capacity() - DISK_RESERVE) / 2
        space = min(self.limits.total_bytes, self._capacity)
        yield space - self.totals()[1], _headroom_of(space), "full", FULL
        if owner is not None:
            ((copies, allowances),) = self.database.execute(
                "SELECT COUNT(*), SUM(allowance) FROM keeper_copies WHERE owner = ?", (owner,)
            )
            pending = sum(copy.unsaved_growth(owner) for copy in self._copies.values())
            # Each copy can grow by a step unchecked.
            used = copies * (COPY_BYTES + 2 * _SHARE_STEP) + 2 * (int(allowances or 0) + pending)
            share = space * self.limits.address_percent / 100
            yield share - used, _headroom_of(share), "quota", _SHARE_USED

    def free_space(self, size: int) -> None:
        self._added_bytes -= size

    def commit(self, part: int) -> tuple[int, int] | None:
        """Make all changes durable. Return the totals, if they were read or have changed.

        :param part: see `choose_part`
        """
        rows = [row for copy in self._copies.values() if (row := copy.changed_row())]
        if rows:
            self.database.execute_many(
                "UPDATE keeper_copies SET state = ?, checksum = ?, used = ?, incoming = ?,"
                " allowance = ?, day = ? WHERE number = ?",
                rows,
            )
        is_changed = bool(self._added_copies or self._added_bytes)
        totals = self.totals() if is_changed or self._totals else None
        if is_changed:
            self.database.execute(
                "INSERT INTO keeper_totals VALUES (?, ?, ?) ON CONFLICT (part) DO UPDATE SET"
                " copies = keeper_totals.copies + excluded.copies,"
                " size = keeper_totals.size + excluded.size",
                (part, self._added_copies, self._added_bytes),
            )
        self.database.commit()
        return totals


class StoredCopy:
    """The `KeeperStorage` of one cluster, within one transaction."""

    def __init__(
        self,
        transaction: Transaction,
        owner: int | None,
        number: int,
        secret: bytes,
        state: bytes,
        *numbers: int,
    ) -> None:
        self._owner = owner
        self.number = number
        self.secret = secret
        self.keeper_id = keeper_id_of(secret)
        checksum, *counts = numbers
        self.is_intact = checksum == _checksum(number, secret, state)
        self.state = _decode_state(state) if self.is_intact else KeeperState()
        self.waited = 0.0
        """For how many seconds the quota has delayed the next commands."""
        # The bytes of its log and snapshot, and those of a snapshot that is not complete.
        self.used_bytes, self.incoming_bytes, self.allowance, self.day = counts
        self._stored = (self.state, *counts)
        self._stored_allowance = self.allowance
        self._version = (number, secret, state, checksum)
        self._transaction = transaction
        self._execute = transaction.database.execute
        self._limit = self._with_reserve = 0
        """Set before each write."""
        self._has_savepoint = False
        self._snapshot_size = 0

    def _set_limits(self) -> None:
        limit = self._transaction.limits.copy_bytes
        state = self.state
        granted = self.used_bytes
        if state.size_limit == limit:
            granted = min(granted, state.granted_bytes)
        if (limit, granted) != (state.size_limit, state.granted_bytes):
            self.state = replace(state, size_limit=limit, granted_bytes=granted)
        base = max(limit, granted)
        reserve = max(base, 4 * SMALLEST_RESERVE)  # Several of the largest commands must fit.
        self._limit, self._with_reserve = base + reserve * 3 // 4, base + reserve

    @property
    def version(self) -> Version | None:
        """What `Transaction.versions` returns for this copy. None if its state has changed."""
        return self._version if self.state == self._stored[0] else None

    def unsaved_growth(self, owner: int) -> int:
        """Return what this transaction has added to the allowance, if the copy has this owner."""
        return self.allowance - self._stored_allowance if owner == self._owner else 0

    def available_bytes(self) -> int:
        """Return `Copy.available_bytes`. This copy's own growth does not change it."""
        transaction = self._transaction
        size = self.allowance - OWN_RESERVE + transaction.spare_space(self._owner) // 2
        return max(size, 1) if size < transaction.limits.copy_bytes else 0

    def close(self) -> None:
        """Replace the copy with a marker, which expires like a copy."""
        self._execute("DELETE FROM keeper_entries WHERE number = ?", (self.number,))
        self._execute("DELETE FROM keeper_chunks WHERE number = ?", (self.number,))
        self._set_allowance(0)
        self.state = KeeperState(is_closed=True)
        self.used_bytes = 0
        self.incoming_bytes = 0

    def changed_row(self) -> tuple[object, ...] | None:
        counts = (self.used_bytes, self.incoming_bytes, self.allowance, self.day)
        if (self.state, *counts) == self._stored:
            return None
        state = _encode(self.state)
        return state, _checksum(self.number, self.secret, state), *counts, self.number

    def scrub(self) -> None:
        """Read everything, to find damage while a member who can repair it is connected."""
        snapshot = self.state.snapshot
        offset = 0
        with suppress(RejectionError):
            while snapshot is not None and offset < snapshot.size:
                if (data := self.chunk(snapshot.name, offset)) is None:
                    raise self._mark_damaged()
                offset += len(data) - SEAL_BYTES
            for _ in self.entries_from(self.state.base_index + 1):
                pass

    def repair_request(self) -> SnapshotReply | None:
        """Return the message that asks the leader for a snapshot, if the copy is damaged."""
        state = self.state
        index = max(state.damaged_upto, state.incoming.index if state.incoming else 0)
        is_damaged = state.damaged_upto > state.base_index
        return (
            SnapshotReply(term=state.term, digest=b"", offset=index, probe=0)
            if is_damaged
            else None
        )

    def _mark_damaged(self) -> RejectionError:
        state = self.state
        if self.repair_request() is None:
            logger.error("the copy %s is damaged until a member repairs it", self.keeper_id)
            self.state = replace(state, damaged_upto=max(state.last_index, state.base_index + 1))
        return RejectionError(
            "damaged",
            "The copy on the server is damaged. Ask whoever used it last to open it, which repairs"
            " it. If that does not help, tell the owner of the site.",
        )

    def answer(
        self,
        keeper: Keeper,
        sender: NodeId,
        header: Header,
        request: KeeperRequest,
        now: float,
    ) -> KeeperReply | None:
        """Like `Keeper.answer`.

        :raises RejectionError: there is no space, or the request needs damaged data
        """
        if isinstance(request, AppendEntries | InstallSnapshot):
            self._set_limits()
        state = self.state
        used = self.used_bytes
        incoming = self.incoming_bytes
        self._has_savepoint = False
        if isinstance(request, InstallSnapshot):
            self._snapshot_size = request.size
        try:
            reply = keeper.answer(self, sender, header, request, now)
        except RejectionError:
            if self._has_savepoint:
                self._execute("ROLLBACK TO SAVEPOINT request")
            self.state = replace(state, damaged_upto=self.state.damaged_upto)
            self.used_bytes, self.incoming_bytes = used, incoming
            if isinstance(request, InstallSnapshot) and self._can_decline(request):
                # Otherwise the leader would resend this snapshot forever, and never a smaller one.
                return SnapshotReply(
                    term=state.term, digest=request.digest, offset=request.size, probe=0
                )
            raise
        if self.state.incoming is None:  # It may just have become the snapshot.
            self.used_bytes, self.incoming_bytes = self.used_bytes + self.incoming_bytes, 0
        enough = max(self.used_bytes, self.incoming_bytes) + OWN_RESERVE
        self._set_allowance(min(self.allowance, enough))
        return reply

    def _can_decline(self, chunk: InstallSnapshot) -> bool:
        """Whether the log has all entries of a snapshot, which would only compact it."""
        return (
            chunk.term == self.state.term
            and chunk.last_index <= self.state.last_index
            and self.term_at(chunk.last_index) == chunk.last_term
        )

    # --- KeeperStorage ----------------------------------------------------------------------------

    def term_at(self, index: Index, /) -> Term:
        for term, checksum in self._execute(
            "SELECT term, term_checksum FROM keeper_entries WHERE number = ? AND place = ?",
            (self.number, index),
        ):
            if checksum == _checksum(index, term):
                return int(term)
        raise self._mark_damaged()

    def entries_from(self, index: Index, /) -> Iterator[Entry]:
        page = 1  # Most callers want one entry.
        while rows := self._execute(
            "SELECT checksum, term, kind, data FROM keeper_entries"
            " WHERE number = ? AND place BETWEEN ? AND ? ORDER BY place",
            (self.number, index, index + page - 1),
        ):
            for checksum, *row in rows:
                if checksum != _checksum(index, *row):
                    raise self._mark_damaged()
                yield Entry(index, *row)
                index += 1
            page = min(4 * page, _LARGEST_PAGE)
        if index <= self.state.last_index:
            raise self._mark_damaged()

    def add_entries(self, entries: Sequence[Entry], /) -> None:
        size = sum(len(entry.data) + ROW_BYTES for entry in entries)
        commands = [entry for entry in entries if entry.kind == COMMAND]
        if len(commands) == len(entries) and commands[0].term == self.state.term:
            reserve = 0.0
        else:  # Commands never take all, or no later leader could store its no-op and commit.
            reserve = 0.5 if commands else 1.0
        earned = 0.5 - 0.25 * _QUOTA_SECONDS / self.waited if self.waited > _QUOTA_SECONDS else 0.0
        share = reserve or earned
        if self.used_bytes + size > self._limit + share * (self._with_reserve - self._limit):
            raise self._quota_error()
        if not reserve:
            reserve = 0.25  # These do not grow the state, so a snapshot frees that space again.
        self._make_room(self.used_bytes, size, reserve=reserve)
        self.used_bytes += size
        rows = [(entry.index, entry.term, entry.kind, entry.data) for entry in entries]
        self._transaction.database.execute_many(
            "INSERT INTO keeper_entries VALUES (?, ?, ?, ?, ?, ?, ?)",
            [(self.number, *row, _checksum(*row[:2]), _checksum(*row)) for row in rows],
        )

    def delete_entries(self, first: Index, last: Index, /) -> None:
        rows = "keeper_entries WHERE number = ? AND place BETWEEN ? AND ?"
        self.used_bytes -= self._delete(rows, ROW_BYTES, first, last)

    def chunk(self, name: bytes, offset: int, /) -> bytes | None:
        rows = self._execute(
            "SELECT data, checksum FROM keeper_chunks WHERE number = ? AND name = ? AND place = ?",
            (self.number, name, offset),
        )
        if any(checksum != _checksum(offset, data) for data, checksum in rows):
            raise self._mark_damaged()
        return rows[0][0] if rows else None

    def add_chunk(self, name: bytes, offset: int, data: bytes, /) -> None:
        size = len(data) + _chunk_row_bytes(name)
        largest = max(self._limit, min(self.used_bytes, self._with_reserve))
        if (offset == 0 and self._snapshot_size > largest) or (
            self.used_bytes + self.incoming_bytes + size > 2 * self._with_reserve
        ):
            raise self._quota_error()
        self._make_room(self.incoming_bytes, size, reserve=0.5)
        self.incoming_bytes += size
        row = (self.number, name, offset, data, _checksum(offset, data))
        self._execute("INSERT INTO keeper_chunks VALUES (?, ?, ?, ?, ?)", row)

    def delete_chunks(self, name: bytes, /) -> None:
        size = self._delete(
            "keeper_chunks WHERE number = ? AND name = ?", _chunk_row_bytes(name), name
        )
        if self.state.incoming is not None and self.state.incoming.name == name:
            self.incoming_bytes -= size
        else:
            self.used_bytes -= size

    def _make_room(self, present: int, size: int, *, reserve: float) -> None:
        """Raise the allowance for `size` more bytes, or else take this part of `OWN_RESERVE`.

        :param present: `used_bytes` or `incoming_bytes`, whichever is to grow
        :raises RejectionError: see `Transaction.take_space`
        """
        # A snapshot that replaces few entries can leave `used_bytes` above the allowance.
        half = (self.used_bytes + self.incoming_bytes + size + 1) // 2
        wanted = max(present + size + OWN_RESERVE, half, self.allowance)
        needed = max(present + size + (1 - reserve) * OWN_RESERVE, half)
        try:
            self._set_allowance(wanted)
        except RejectionError:
            if needed > self.allowance:
                raise

    def _set_allowance(self, allowance: int) -> None:
        growth = 2 * (allowance - self.allowance)
        if growth <= 0:
            self._transaction.free_space(-growth)
        else:
            is_step = allowance // _SHARE_STEP > self.allowance // _SHARE_STEP
            self._transaction.take_space(growth, self._owner if is_step else None)
        self.allowance = allowance

    def _delete(self, rows: str, row_bytes: int, *values: object) -> int:
        """Delete rows, and return the bytes that were charged for them."""
        if not self._has_savepoint:  # What replaces these rows may be refused.
            self._has_savepoint = True
            self._execute("SAVEPOINT request")
        values = (self.number, *values)
        ((count, data),) = self._execute(f"SELECT COUNT(*), SUM(LENGTH(data)) FROM {rows}", values)  # noqa: S608  constants
        self._execute(f"DELETE FROM {rows}", values)  # noqa: S608  constants
        return int(count * row_bytes + (data or 0))

    def _quota_error(self) -> RejectionError:
        limit = self._transaction.limits.copy_bytes
        size = f"{limit / 1e6:.3g} MB" if 10**6 <= limit < 10**9 else f"{limit:,} bytes"
        return RejectionError(
            "quota",
            f"The copy on the server has reached its limit of {size}, so changes are saved slowly,"
            " and eventually not at all. Nothing is lost. Delete what you no longer need, or ask"
            " the owner of the site for more space.",
        )


def _headroom_of(space: float) -> float:
    """A small total or share is split evenly between the states and their deletions."""
    return min(_HEADROOM, max(space - _EMPTY_COPY, 0) / 2)


def _checksum(*values: object) -> int:
    return crc32(_encode(values))


def _chunk_row_bytes(name: bytes) -> int:
    return ROW_BYTES + 2 * len(name)  # The name is in the row and in the index.
