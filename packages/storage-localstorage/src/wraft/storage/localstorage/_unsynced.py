"""The part of `LocalStorage` that writes to localStorage. All calls are synchronous.

Each operation is atomic, even if a crash occurs between two calls to the browser:

- `append` is a single `setItem` of a new key.
- `checkpoint` is a single `setItem` of the checkpoint key, after which the older records are
  ignored. They are removed afterwards, or by the next `load`.
- If a checkpoint does not fit next to the records that it replaces, they are packed first, with one
  `setItem` each. This changes their size but not their content.

`load` writes a random token to the owner key, and every write checks it, so a member notices if its
journal is removed or another window loads it. The check takes a tenth of a write's time. It cannot
detect that someone has removed the newest records by hand.
"""

import secrets
from collections.abc import Callable
from typing import Any, Final

from wraft.core import StorageError
from wraft.core.errors import StorageFull
from wraft.storage.indexeddb.unstable import storage_error
from wraft.storage.localstorage._area import QUOTA, Area, wide_units
from wraft.storage.localstorage._journal import (
    CHECKPOINT,
    DIGITS,
    FORMAT,
    OWNER,
    RECORD,
    LocalJournal,
    decode_record,
    encode_checkpoint,
    is_packed,
    pack,
    packed_length,
    read_journal,
    record_name,
    stopped_owner,
)
from wraft.storage.localstorage._stored_clusters import units_of_others

Done = Callable[[Exception | None], None]

_MEASURE_EVERY = 1024 * 1024
"""Units written between measurements of the origin, each of which reads all its keys."""


class UnsyncedJournal:
    """One member's journal in a storage area, under its `journal_prefix`.

    Never give this to a `Node`: a killed browser loses its newest records, including votes, and
    what remains looks valid. Call `load` once, first. After an error, every later write fails.
    """

    _records: Records  # exists after `load`
    used: int
    """The journal's size in units of the `QUOTA`, including keys."""

    def __init__(self, area: Area, prefix: str) -> None:
        self._area = area
        self._prefix = prefix
        self._key_units = len(prefix + record_name(1))
        self._owner_key = prefix + OWNER
        # Looking up a method of a JavaScript object costs more than calling it.
        self._get = area.getItem
        self._set = area.setItem
        self._remove = area.removeItem
        self._token = ""
        self._first, self._last = 1, 0
        self.used = self._checkpoint_units = self._packed_units = 0
        self._others: int | None = None
        """Units of all other keys of the origin."""
        self._measured_at = 0
        self._fresh = True
        self.error: Exception | None = StorageError("The journal is not loaded yet.")
        """The error that every write fails with, or None."""

    async def load(self) -> LocalJournal:
        """Read and check the whole journal. Any other window using it can no longer write.

        If the storage is too full even for the owner key, the journal is still returned, but
        every write fails.

        :raises JournalDamaged: data is missing or changed
        :raises UnsupportedVersion: it has another format
        :raises StorageError: the browser does not allow it to be read
        :raises RuntimeError: the storage was loaded or closed before
        """
        if not self._fresh:
            raise RuntimeError("a storage loads only once: make a new one")
        self._fresh = False
        try:
            found = read_journal(self._area, self._prefix)
        except StorageError:
            raise
        except Exception as error:
            raise storage_error(error) from error
        self._token = f"{FORMAT} {secrets.token_hex(8)}"
        self._records = records_of(self._area, self._prefix, self._token)
        self._first, self._last = found.first, found.last
        self._checkpoint_units = found.checkpoint_units
        self._packed_units = found.packed_units
        self.used = found.used + len(self._owner_key) + len(self._token)
        self.error = None
        try:
            self._set(self._owner_key, self._token)
            for key in found.superseded:
                self._remove(key)
        except Exception as error:  # noqa: BLE001  JsException exists only inside Pyodide
            self.error = storage_error(error)
        return found.journal

    def append(self, record: bytes, done: Done) -> None:
        """Append a record, and call `done` before returning.

        `done` is called with None if the record is stored, or with an error. After an error nothing
        of the record is stored, and everything stored before is intact.

        :raises TypeError: `record` is not bytes. Nothing is stored, and `done` is not called
        """
        if not isinstance(record, bytes):
            raise _not_bytes(record)
        if self.error is None:
            sequence = self._last + 1
            try:
                if self._records.append(sequence, record):
                    self._last = sequence
                    self.used += self._key_units + len(record)
                else:
                    self.error = self._altered()
            except Exception as error:  # noqa: BLE001  JsException exists only inside Pyodide
                self.error = storage_error(error)
        done(self.error)

    def checkpoint(self, record: bytes, done: Done) -> None:
        """Replace the whole journal with one record. Calls `done` as `append` does.

        Blocks the page for about 5 microseconds per replaced record, or ten times as long if the
        records must be packed first.
        """
        if not isinstance(record, bytes):
            raise _not_bytes(record)
        if self.error is None:
            try:
                if self._get(self._owner_key) == self._token:
                    self._put_checkpoint(encode_checkpoint(self._last, record), len(record))
                else:
                    self.error = self._altered()
            except Exception as error:  # noqa: BLE001  JsException exists only inside Pyodide
                self.error = storage_error(error)
        failure = self.error
        if failure is None:
            self._remove_replaced()
        done(failure)

    def free_space(self) -> int:
        """Return roughly how many bytes of records still fit.

        Other keys of the origin are measured at the first call, and again after every megabyte that
        is written or removed here.
        """
        if self._others is None or abs(self.used - self._measured_at) >= _MEASURE_EVERY:
            self._others = units_of_others(self._area, self._prefix)
            self._measured_at = self.used
        return QUOTA - self._others - self.used

    def can_store_checkpoint(self, size: int) -> bool:
        """Whether a checkpoint of `size` bytes can replace the last one, if records are packed.

        A packed record needs its key, and a code unit for every two bytes, plus two.
        """
        owner = len(self._owner_key) + len(self._token)
        fixed = (self._last - self._first + 1) * (self._key_units + 4)
        plain = self.used - self._checkpoint_units - self._packed_units
        packable = max(plain - owner - fixed, 0)
        gain = max(packable - wide_units((packable + 1) // 2), 0)
        return self._units_of_checkpoint(size) <= self.free_space() + self._checkpoint_units + gain

    def shut_down(self, marker: str | None, error: Exception | None = None) -> None:
        """Store a clean-shutdown marker, and make every later write fail.

        The next `load` returns it as `LocalJournal.shutdown_marker` if the journal still ends with
        the same record. The marker is stored after all records, so a browser that has lost records
        has lost the marker too. Does nothing if writes are already failing.

        :param marker: the marker, or None to store none
        :param error: what later writes fail with; defaults to a `StorageError`
        """
        if self.error is not None:
            return
        self.error = error or StorageError("The journal was shut down. Reload to continue.")
        if marker is not None:
            try:
                if self._get(self._owner_key) == self._token:
                    self._set(self._owner_key, stopped_owner(self._last, marker))
            except Exception as cause:  # noqa: BLE001  JsException exists only inside Pyodide
                self.error = storage_error(cause)

    async def close(self) -> None:
        """Make every later call fail. There is nothing to flush. Idempotent."""
        self._fresh = False
        self.error = StorageError("The journal is closed. Make a new storage and load it.")

    def _units_of_checkpoint(self, size: int) -> int:
        return len(self._prefix + CHECKPOINT) + wide_units(DIGITS + packed_length(size))

    def _put_checkpoint(self, value: str, size: int) -> None:
        key = self._prefix + CHECKPOINT
        units = self._units_of_checkpoint(size)
        try:
            self._set(key, value)
        except Exception as error:
            if not isinstance(storage_error(error), StorageFull):
                raise
            self._pack_records(units - self._checkpoint_units)
            self._set(key, value)
        self.used += units - self._checkpoint_units
        self._checkpoint_units = units

    def _pack_records(self, wanted: int) -> None:
        """Pack records until `wanted` units are free, or all records are packed."""
        for sequence in range(self._first, self._last + 1):
            if wanted <= 0:
                return
            key = self._prefix + record_name(sequence)
            value = self._get(key)
            record = decode_record(key, value)
            packed_units = wide_units(packed_length(len(record)))
            gain = len(record) - packed_units
            if gain > 0 and not is_packed(value):
                self._set(key, pack(record))
                self.used -= gain
                self._packed_units += packed_units
                wanted -= gain

    def _remove_replaced(self) -> None:
        """Remove the records that the checkpoint replaced. If it fails, the next write fails."""
        try:
            self._records.remove(self._first, self._last)
        except Exception as error:  # noqa: BLE001  JsException exists only inside Pyodide
            self.error = storage_error(error)
        self._first = self._last + 1
        self._packed_units = 0
        self.used = len(self._owner_key) + len(self._token) + self._checkpoint_units

    def _altered(self) -> StorageError:
        if isinstance(self._get(self._owner_key), str):
            what = "Another window has opened this member's journal"
            advice = "Use the other window, or close it and reload this one"
        else:
            what = "This member's journal was removed from the browser's storage"
            advice = "Reload, and join again as a new member"
        return StorageError(f"{what}, so this window has stopped writing. {advice}.")


def _not_bytes(record: object) -> TypeError:
    return TypeError(f"record must be bytes, not {type(record).__name__}")


# --- writing and removing records ----------------------------------------------------------------

BUFFER_SIZE: Final = 2**16
"""The largest record that JavaScript reads directly from Python's memory. Few are larger."""

_SCRIPT: Final = """
(area, owner, token, stem, digits, memory) => {
  let buffer = memory.getBuffer("u8");
  const key = sequence => stem + String(sequence).padStart(digits, "0");
  return {
    append: (sequence, size) => {
      if (area.getItem(owner) !== token) return false;
      if (buffer.data.byteLength === 0) {  // Python's memory has grown and moved
        buffer.release();
        buffer = memory.getBuffer("u8");
      }
      let text = "";
      for (let at = 0; at < size; at += 16384) {  // the number of arguments is limited
        const part = buffer.data.subarray(at, Math.min(at + 16384, size));
        text += String.fromCharCode.apply(null, part);
      }
      area.setItem(key(sequence), text);
      return true;
    },
    remove: (first, last) => {
      for (let sequence = first; sequence <= last; sequence++) area.removeItem(key(sequence));
    },
  };
}
"""


class Records:
    """One member's records. Errors from the area propagate.

    :param token: the value that the owner key must have
    """

    def __init__(self, area: Area, prefix: str, token: str) -> None:
        self._area = area
        self._prefix = prefix
        self._token = token

    def append(self, sequence: int, record: bytes) -> bool:
        """Store a record. Return False, storing nothing, if the owner key has changed."""
        if self._area.getItem(self._prefix + OWNER) != self._token:
            return False
        self._area.setItem(self._prefix + record_name(sequence), record.decode("latin-1"))
        return True

    def remove(self, first: int, last: int) -> None:
        """Remove the records from `first` to `last`."""
        for sequence in range(first, last + 1):
            self._area.removeItem(self._prefix + record_name(sequence))


class PageRecords(Records):
    """`Records` implemented in JavaScript, for a real page.

    A call from Python costs more than the work itself, and Pyodide converts strings character by
    character, so Python puts the record into a buffer that JavaScript reads. In Chromium, this cuts
    the time to write a 200-byte record from 10 microseconds to 7, and to remove one from 10 to 5.
    """

    def __init__(self, area: Area, prefix: str, token: str) -> None:
        from pyodide.code import run_js  # noqa: PLC0415  exists only inside Pyodide
        from pyodide.ffi import create_proxy  # noqa: PLC0415  likewise

        super().__init__(area, prefix, token)
        memory = bytearray(BUFFER_SIZE)
        self._memory = memoryview(memory)
        names = (prefix + OWNER, token, prefix + RECORD)
        functions: Any = run_js(_SCRIPT)(area, *names, DIGITS, create_proxy(memory))
        # Looking up a method of a JavaScript object costs more than calling it.
        self._append = functions.append
        self._remove = functions.remove

    def append(self, sequence: int, record: bytes) -> bool:
        size = len(record)
        if size > BUFFER_SIZE:
            return super().append(sequence, record)
        self._memory[:size] = record
        stored: bool = self._append(sequence, size)
        return stored

    def remove(self, first: int, last: int) -> None:
        self._remove(first, last)


def records_of(area: Area, prefix: str, token: str) -> Records:
    """Return the faster `PageRecords` if the area is a JavaScript object."""
    kind = PageRecords if hasattr(area, "object_keys") else Records
    return kind(area, prefix, token)
