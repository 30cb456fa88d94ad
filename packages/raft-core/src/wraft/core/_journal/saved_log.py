"""A snapshot and the entries after it, which stand in for a state that cannot be saved.

A cluster that is restored from such a backup has the saved log as the *data* of its first snapshot.
Installing that snapshot replays the entries, with their original indexes and cluster id, on which
marks and `Context.random` depend. The algorithm never sees them, so the old cluster's members, id
and tokens cannot take effect, not even on a new member that has received only a part.

That snapshot takes the index and the term of the last saved entry. The restored cluster's entries
thus continue the saved ones, and its own backups can append them.
"""

from collections.abc import Iterable
from typing import Final

from msgspec import DecodeError, Struct
from msgspec.msgpack import encode
from msgspec.structs import replace

from wraft.core._consensus.configuration import decode_configuration, encode_configuration
from wraft.core._consensus.follower import are_valid
from wraft.core._consensus.log import Snapshot
from wraft.core._types import CONFIGURATION, MAX_COUNT, Entry, Index, Term
from wraft.core._wire.decoding import MsgpackDecoder
from wraft.core._wire.records import DigestRecord
from wraft.core.errors import UnsupportedVersion

_HEADER: Final = b"wraft log 1\n"
"""An ordinary snapshot is an array, so a version without saved logs refuses this one."""


class SavedLog(Struct, frozen=True, array_like=True):
    """Committed entries, and the snapshot that they follow."""

    snapshot: Snapshot | None
    """None if the entries begin with the first one, and so apply to a new State."""
    entries: tuple[Entry, ...] = ()
    digest: DigestRecord | None = None
    """What the replay must reproduce. Only a large draft needs it, because it has no marks."""

    @property
    def start(self) -> tuple[Index, Term]:
        """The index and the term that the entries follow."""
        return (0, 0) if self.snapshot is None else (self.snapshot.index, self.snapshot.term)

    @property
    def end(self) -> tuple[Index, Term]:
        """The index and the term that a replay reaches."""
        return (self.entries[-1].index, self.entries[-1].term) if self.entries else self.start


_decode: Final = MsgpackDecoder(SavedLog).decode


def is_saved_log(data: bytes) -> bool:
    """Whether the data of a snapshot or a backup is a saved log."""
    return data.startswith(_HEADER)


def encode_saved_log(saved: SavedLog) -> bytes:
    """Encode a log without its metadata, which a replay does not need and which has the tokens."""
    snapshot = saved.snapshot
    if snapshot is not None:
        snapshot = replace(snapshot, configuration=replace(snapshot.configuration, metadata=()))
    entries = tuple(map(_without_metadata, saved.entries))
    return _HEADER + encode(SavedLog(snapshot, entries, saved.digest))


def _without_metadata(entry: Entry) -> Entry:
    if entry.kind != CONFIGURATION:
        return entry
    configuration = replace(decode_configuration(entry.data), metadata=())
    return replace(entry, data=encode_configuration(configuration))


def decode_saved_log(data: bytes) -> SavedLog:
    """Decode data for which `is_saved_log` is true.

    :raises UnsupportedVersion: this version cannot read it
    """
    try:
        saved = _decode(memoryview(data)[len(_HEADER) :])
    except DecodeError as error:
        raise UnsupportedVersion(f"this version cannot read the backup's log: {error}") from error
    if saved.end[0] == 0 or not are_valid(saved.entries, *saved.start, MAX_COUNT):
        raise UnsupportedVersion("this version cannot read the backup's log: it is incomplete")
    return saved


def unpack(snapshot: Snapshot | None, later: Iterable[Entry] = ()) -> SavedLog:
    """Return the last ordinary snapshot and all entries after it, including those of a saved log.

    :param later: the entries that follow `snapshot`
    :raises UnsupportedVersion: see `decode_saved_log`
    """
    if snapshot is None or not is_saved_log(snapshot.data):
        return SavedLog(snapshot, tuple(later))
    saved = decode_saved_log(snapshot.data)
    return SavedLog(saved.snapshot, (*saved.entries, *later))
