"""The layout of a journal's database, and the check that the journal is complete.

Each value is a *block* in MessagePack: a checkpoint, or the records of one transaction. Records and
checkpoints are numbered together from 1, without gaps. The key of a block is its first number. Only
the newest checkpoint and the blocks after it count.

A refused block can be in the database all the same, and must not be loaded:

- Two transactions can run at once. If the first fails, the second may succeed, but its writer was
  told that both failed. So each block has the highest number that was acknowledged when it was
  written. If no block after a gap says that the gap was acknowledged, those blocks were refused.
- A second window with the same journal can have a second transaction, too. Its blocks may have no
  gap before them. So each block names its writer: if the first block of a writer does not
  acknowledge everything before it, an earlier block of that writer was refused.
"""

from collections.abc import Iterable
from typing import TypeAlias

import msgspec
from msgspec import Struct

from wraft.core import Journal, MsgpackDecoder
from wraft.storage.indexeddb.browser import damaged

FORMAT = "1"
"""The version of this layout."""
STORE = "journal"
"""The name of the only object store."""
HEAD = 0
"""The key of a string: the version of the layout, a space, and the name of the database."""


class Records(Struct, frozen=True, array_like=True, tag=0, gc=False):
    """The records of one transaction."""

    first: int
    """The number of the first record."""
    acknowledged: int
    """The highest number that was acknowledged when this block was written."""
    records: list[bytes]
    writer: int = 0
    """A random number of the storage object that wrote the block."""


class Checkpoint(Struct, frozen=True, array_like=True, tag=1, gc=False):
    """Replaces everything with a lower number."""

    first: int
    content: bytes
    writer: int = 0


Block: TypeAlias = Records | Checkpoint


class StoredJournal(Struct):
    """A journal, and what a storage must know to continue it."""

    journal: Journal
    last: int
    """The number of the newest record or checkpoint."""
    has_refused: bool
    """Whether the database has refused blocks."""


encode_block = msgspec.msgpack.Encoder().encode
_decode: MsgpackDecoder[Block] = MsgpackDecoder(Block)


def read_blocks(name: str, values: Iterable[bytes]) -> StoredJournal:
    """Read a journal from its blocks, in the order of their keys.

    :param name: the name of the database, for error messages
    :raises JournalDamaged: data is missing or changed
    """
    journal = Journal([])
    records: list[bytes] = []
    last, writer, has_refused = 0, -1, False
    blocks = _after_checkpoint([_read(name, value) for value in values])
    for place, block in enumerate(blocks):
        if isinstance(block, Checkpoint):
            journal.checkpoint = block.content
            last, writer = block.first, block.writer
            continue
        if block.writer != writer and block.acknowledged < block.first - 1:
            has_refused = True
            continue
        if block.first != last + 1:
            _check_gap(name, last + 1, blocks[place:])
            has_refused = True
            break
        records += block.records
        last += len(block.records)
        writer = block.writer
    journal.records = records
    return StoredJournal(journal, last, has_refused)


def _after_checkpoint(blocks: list[Block]) -> list[Block]:
    """The newest checkpoint and everything after it."""
    for place in range(len(blocks) - 1, 0, -1):
        if isinstance(blocks[place], Checkpoint):
            return blocks[place:]
    return blocks


def _check_gap(name: str, missing: int, later: Iterable[Block]) -> None:
    for block in later:
        if isinstance(block, Checkpoint) or block.acknowledged >= missing or block.first < missing:
            raise damaged(name, f"number {missing} is missing before number {block.first}")


def _read(name: str, value: bytes) -> Block:
    try:
        block = _decode.decode(value)
    except msgspec.DecodeError as error:
        raise damaged(name, f"a value cannot be read ({error})") from None
    if isinstance(block, Records) and not block.records:
        raise damaged(name, f"the block {block.first} has no records")
    return block
