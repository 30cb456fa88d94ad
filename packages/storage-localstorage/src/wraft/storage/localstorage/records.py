"""Writes and removes the records of a journal.

In a page, JavaScript does both in one call, because each call from Python costs more than the work
itself. And Pyodide builds a string for JavaScript character by character. So Python puts the record
into memory that JavaScript reads. In Chromium, to write a record of 200 bytes then takes 7
microseconds instead of 10, and to remove one 5 instead of 10.
"""

from typing import Any, Final

from wraft.storage.localstorage.area import Area
from wraft.storage.localstorage.journal import DIGITS, OWNER, RECORD, record_name

BUFFER_SIZE: Final = 2**16
"""The most bytes of a record that JavaScript reads from Python's memory. Few are larger."""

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
    """The records of one member. Both methods raise the errors of the area.

    :param token: the value that the owner key must have
    """

    def __init__(self, area: Area, prefix: str, token: str) -> None:
        self._area = area
        self._prefix = prefix
        self._token = token

    def append(self, sequence: int, record: bytes) -> bool:
        """Store a record. Returns false, and stores nothing, if the owner key has another value."""
        if self._area.getItem(self._prefix + OWNER) != self._token:
            return False
        self._area.setItem(self._prefix + record_name(sequence), record.decode("latin-1"))
        return True

    def remove(self, first: int, last: int) -> None:
        """Remove the records from `first` to `last`."""
        for sequence in range(first, last + 1):
            self._area.removeItem(self._prefix + record_name(sequence))


class PageRecords(Records):
    """The same in JavaScript, for the storage of a page."""

    def __init__(self, area: Area, prefix: str, token: str) -> None:
        from pyodide.code import run_js  # noqa: PLC0415  exists only inside Pyodide
        from pyodide.ffi import create_proxy  # noqa: PLC0415  likewise

        super().__init__(area, prefix, token)
        memory = bytearray(BUFFER_SIZE)
        self._memory = memoryview(memory)
        names = (prefix + OWNER, token, prefix + RECORD)
        functions: Any = run_js(_SCRIPT)(area, *names, DIGITS, create_proxy(memory))
        # To look up a method of a JavaScript object costs more than to call it.
        self._append, self._remove = functions.append, functions.remove

    def append(self, sequence: int, record: bytes) -> bool:
        """Store a record. Returns false, and stores nothing, if the owner key has another value."""
        size = len(record)
        if size > BUFFER_SIZE:
            return super().append(sequence, record)
        self._memory[:size] = record
        stored: bool = self._append(sequence, size)
        return stored

    def remove(self, first: int, last: int) -> None:
        """Remove the records from `first` to `last`."""
        self._remove(first, last)


def records_of(area: Area, prefix: str, token: str) -> Records:
    """Return the faster `PageRecords` if the area is a JavaScript object."""
    kind = PageRecords if hasattr(area, "object_keys") else Records
    return kind(area, prefix, token)
