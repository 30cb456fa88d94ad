"""Detects a replay that does not reproduce the state that was acknowledged.

A leader appends a *record* of each digest that the members have agreed on (``driver.corruption``).
Whoever applies the log later, perhaps with other code, compares its own state with the records.

A record follows the entry that it describes, under load by several entries. So it is checked only
if both are applied in one batch, which they nearly always are in a replay. A difference that one
record misses shows at the next.
"""

from collections.abc import Callable, Sequence
from math import ceil
from typing import Final
from zlib import crc32

import msgspec

from wraft.core.errors import ReplayMismatch
from wraft.core.state_machine.digest import Digest
from wraft.core.state_machine.sessions import RECORD_PREFIX
from wraft.core.types import Count, Entry, Index
from wraft.core.wire.decoding import MsgpackDecoder

_BYTES_PER_BATCH: Final = 256 * 1024
"""How much is hashed to narrow the range of a mismatch. The last record is checked in any case."""
_MIN_BYTES: Final = 8 * 1024
"""What a digest counts at least, because even that of a tiny state takes time."""


class Record(msgspec.Struct, frozen=True, array_like=True):
    """The ``Digest`` after entry ``index``. Its parts have checksums instead of names."""

    index: Index
    size: Count
    parts: dict[int, bytes]
    failed_count: Count


_decode_record: Final = MsgpackDecoder(Record).decode


def encode_record(index: Index, digest: Digest) -> bytes:
    """Return the data of the COMMAND entry that records the digest after entry ``index``."""
    parts = {crc32(name.encode()): value for name, value in digest.parts.items()}
    record = Record(index, digest.size, parts, digest.failed_count)
    return RECORD_PREFIX + msgspec.msgpack.encode(record)


class ReplayCheck:
    """Compares one state with the records that it passes.

    :param digest: returns that of the state
    :param is_enabled: False for code under development, which replays whatever it finds
    """

    def __init__(self, digest: Callable[[], Digest], *, is_enabled: bool) -> None:
        self.is_enabled = is_enabled
        self.verified_index: Index = 0
        """The latest entry after which the state is known to be right."""
        self.mismatch: tuple[Index, Index] | None = None
        """The first and the last of the entries that have given another state."""
        self._digest = digest

    def on_snapshot(self, index: Index) -> None:
        """A snapshot replaces the state."""
        self.verified_index, self.mismatch = index, None

    def select(self, entries: Sequence[Entry]) -> dict[Index, tuple[Index, Record]]:
        """Return the records to check, with their own indexes, by the entry that each describes."""
        found: list[tuple[Index, Record]] = []
        for entry in entries:
            if entry.data.startswith(RECORD_PREFIX) and self.is_enabled:
                try:
                    found.append((entry.index, _decode_record(entry.data[len(RECORD_PREFIX) :])))
                except msgspec.DecodeError:
                    continue  # A later version has written it.
        if not found:
            return {}
        size = sum(max(record.size, _MIN_BYTES) for _, record in found)
        chosen = found[:: -ceil(size / _BYTES_PER_BATCH)]
        return {item[1].index: item for item in chosen if item[1].index > self.verified_index}

    def check(self, record: Record) -> None:
        """Compare the state, which has applied exactly ``record.index``, with the record.

        :raises ReplayMismatch: it differs
        """
        try:
            digest = self._digest()
        except Exception:  # noqa: BLE001 - the user's code; ``driver.corruption`` reports it
            return
        recorded = {name: record.parts.get(crc32(name.encode())) for name in digest.parts}
        shared = {name: value for name, value in recorded.items() if value is not None}
        differing = {name.split()[0] for name in shared if shared[name] != digest.parts[name]}
        # Only as a substitute: a command may well stop failing, and still leave the same state.
        is_partial = len(shared) < len(record.parts) or not digest.has_state
        if is_partial and record.failed_count != digest.failed_count:
            differing.add("which commands failed")
        if differing:
            self.mismatch = first, last = self.verified_index + 1, record.index
            raise ReplayMismatch(
                f"replaying entries {first} to {last} does not reproduce the state that was "
                f"acknowledged (it differs in: {', '.join(sorted(differing))}). Either the code of "
                "the State has changed, or it is not deterministic. The stored data is unchanged: "
                "start the program that wrote it"
            )
        self.verified_index = record.index
