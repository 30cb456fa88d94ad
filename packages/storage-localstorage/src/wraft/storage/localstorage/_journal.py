"""The journal's format in localStorage: its keys and values, and the completeness check.

All keys of a member start with `raft/<app>/<cluster name>/<member>/`:

owner           the version of the format, and a token of the last window that loaded the journal
checkpoint      the checkpoint, if there is one
r000000000001   one record; the numbers have no gaps
"""

from typing import Any

from msgspec import Struct

from wraft.core import Journal
from wraft.core.errors import JournalDamaged, UnsupportedVersion
from wraft.storage.localstorage._area import Area, keys_under, units

FORMAT = "1"
"""The version of this layout, the first word of the owner key's value."""
STOPPED = "stopped"
"""The second word of that value after a clean shutdown, instead of a token."""


class LocalJournal(Journal):
    """The result of `UnsyncedJournal.load`. It is never torn, as values are stored atomically."""

    shutdown_marker: str | None = None
    """The marker of `UnsyncedJournal.shut_down`, if the journal still ends with the same record."""


class StoredJournal(Struct):
    """A journal, and what a storage needs in order to append to it."""

    journal: LocalJournal
    first: int
    """The number of the oldest record, or `last + 1` if there is none."""
    last: int
    """The number of the newest record."""
    superseded: list[str]
    """Keys of records that the checkpoint replaced, but that a crash left behind."""
    used: int
    """Units of checkpoint and records, with their keys."""
    checkpoint_units: int
    """The part of `used` that belongs to the checkpoint."""
    packed_units: int
    """The part of `used` that belongs to the values of packed records."""


def encode_checkpoint(covers: int, content: bytes) -> str:
    """Return the value of the checkpoint's key. It replaces all records up to number `covers`.

    The number is part of the value, so that a single `setItem` atomically replaces both the old
    checkpoint and the records.
    """
    return f"{covers:0{DIGITS}d}{pack(content)}"


def read_journal(area: Area, prefix: str) -> StoredJournal:
    """Read and check a journal.

    :raises JournalDamaged: data is missing or changed
    :raises UnsupportedVersion: it has another format
    """
    names = {key[len(prefix) :] for key in keys_under(area, prefix)}
    owner = _check_owner(area, prefix, names) if names else ""
    covers = 0
    checkpoint = None
    checkpoint_units = 0
    if CHECKPOINT in names:
        covers, checkpoint, checkpoint_units = _read_checkpoint(area, prefix)
    sequences = _check_sequences(prefix, names, covers)
    records: list[bytes] = []
    used = checkpoint_units
    in_packed = 0
    get = area.getItem
    for sequence in sequences:
        key = prefix + record_name(sequence)
        value = get(key)
        records.append(decode_record(key, value))
        size = units(value)
        used += len(key) + size
        in_packed += size if is_packed(value) else 0
    last = covers + len(sequences)
    return StoredJournal(
        journal=LocalJournal(records, checkpoint, shutdown_marker=_shutdown_marker(owner, last)),
        first=covers + 1,
        last=last,
        superseded=sorted(prefix + name for name in names if 0 < sequence_of(name) <= covers),
        used=used,
        checkpoint_units=checkpoint_units,
        packed_units=in_packed,
    )


def decode_record(key: str, value: Any) -> bytes:
    """Return the record from the value that `getItem` returned for `key`.

    :raises JournalDamaged: the key is missing, or the value is not a record
    """
    if not isinstance(value, str):
        raise _damaged(key, "it is missing")
    try:
        return unpack(value)
    except ValueError:
        raise _damaged(key, "its value is not a record") from None


def stopped_owner(last: int, marker: str) -> str:
    """Return the value of the owner key after a clean shutdown. `last` is the newest record."""
    return f"{FORMAT} {STOPPED} {last} {marker}"


def _shutdown_marker(owner: str, last: int) -> str | None:
    match owner.split(" ", 3):
        case [_format, status, stopped_after, marker] if status == STOPPED:
            return marker if stopped_after == str(last) else None
    return None


def _check_owner(area: Area, prefix: str, names: set[str]) -> str:
    key = prefix + OWNER
    # This key is written first and removed first, so without it other keys may be missing too.
    if OWNER not in names:
        raise _damaged(key, "it is missing, so a part of the journal was removed")
    owner = str(area.getItem(key))
    version = owner.partition(" ")[0]
    if not version.isdecimal():
        raise _damaged(key, "its value does not begin with a format")
    if version != FORMAT:
        raise UnsupportedVersion(
            f"This member's journal in the browser's storage has format {version}, but this "
            f"program reads format {FORMAT}. Nothing was changed. Reload the page to get the "
            "program that wrote it."
        )
    return owner


def _read_checkpoint(area: Area, prefix: str) -> tuple[int, bytes, int]:
    key = prefix + CHECKPOINT
    value = area.getItem(key)
    if not isinstance(value, str):
        raise _damaged(key, "it is missing")
    covers = value[:DIGITS]
    content = value[DIGITS:]
    if len(covers) != DIGITS or not covers.isascii() or not covers.isdigit() or not content:
        raise _damaged(key, "its value is not a checkpoint")
    return int(covers), decode_record(key, content), len(key) + units(value)


def _check_sequences(prefix: str, names: set[str], covers: int) -> list[int]:
    """Return the numbers of all records after the checkpoint, in order."""
    sequences = []
    for name in names - {OWNER, CHECKPOINT}:
        sequence = sequence_of(name)
        if not sequence:
            raise _damaged(prefix + name, "a journal has no such key")
        if sequence > covers:
            sequences.append(sequence)
    sequences.sort()
    for expected, sequence in enumerate(sequences, covers + 1):
        if sequence != expected:
            raise _damaged(prefix + record_name(expected), "it is missing, but later ones are not")
    return sequences


def _damaged(key: str, what: str) -> JournalDamaged:
    return JournalDamaged(
        f"This member's journal in the browser's storage is damaged at the key {key}: {what}. "
        "Nothing was changed. If the cluster has other members, they have the data: clear this "
        "cluster's storage here and join again as a new member."
    )


# --- keys ----------------------------------------------------------------------------------------

OWNER = "owner"
CHECKPOINT = "checkpoint"
RECORD = "r"
DIGITS = 12


def record_name(sequence: int) -> str:
    """Return the last part of a record's key. Records are numbered from 1."""
    return f"{RECORD}{sequence:0{DIGITS}d}"


def sequence_of(name: str) -> int:
    """Return a record's number from the last part of its key, or 0 for any other key."""
    digits = name[len(RECORD) :]
    if name[: len(RECORD)] != RECORD or len(digits) != DIGITS or not digits.isascii():
        return 0
    return int(digits) if digits.isdigit() else 0


# --- bytes as JavaScript strings -----------------------------------------------------------------
# A string is either plain, with one byte per code unit, or packed, with two. A packed string starts
# with a code unit above 255, which tells the two apart. Packing halves the size but is several
# times slower in Python, so checkpoints are packed, and records only to make room for one.
# In WebKit, which counts bytes, packing saves nothing.

_EVEN = "\u0100"
_ODD = "\u0101"
"""The last code unit has only one byte."""


def pack(data: bytes) -> str:
    """Encode `data` with two bytes per code unit. Browsers store lone surrogates correctly."""
    if len(data) % 2:
        return _ODD + (data + b"\0").decode("utf-16-le", "surrogatepass")
    return _EVEN + data.decode("utf-16-le", "surrogatepass")


def packed_length(size: int) -> int:
    """Return the code units that `pack` needs for `size` bytes."""
    return 1 + (size + 1) // 2


def is_packed(text: str) -> bool:
    """Whether `pack` made this text."""
    return text[:1] in {_EVEN, _ODD}


def unpack(text: str) -> bytes:
    """Return the bytes of a plain or packed text.

    :raises ValueError: it is neither
    """
    if not is_packed(text):
        return text.encode("latin-1")
    data = text[1:].encode("utf-16-le", "surrogatepass")
    if text[0] == _EVEN:
        return data
    if data[-1:] != b"\0":
        raise ValueError("a packed text of an odd number of bytes must end with a zero byte")
    return data[:-1]
