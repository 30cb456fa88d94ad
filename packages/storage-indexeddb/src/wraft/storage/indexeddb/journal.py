"""The layout of a journal's database, and the check that the journal is complete.

Each value is a *block* in MessagePack: a checkpoint, or the records of one transaction. Records and
checkpoints are numbered together from 1, without gaps. The key of a block is its first number. Only
the newest checkpoint and the blocks after it count.
"""

from collections.abc import Iterable
from typing import TypeAlias

import msgspec
from msgspec import Struct

from wraft.core import Journal, MsgpackDecoder
from wraft.storage.indexeddb.browser import damaged

FORMAT = "2"
"""The version of this layout."""
STORE = "journal"
"""The name of the only object store."""
HEAD = 0
"""The key of a string: the version of the layout, a space, and the name of the database."""


class Records(Struct, frozen=True, array_like=True, tag=0, gc=False):
    """The records of one transaction."""

    first: int
    """The number of the first record."""
    records: list[bytes]


class Checkpoint(Struct, frozen=True, array_like=True, tag=1, gc=False):
    """Replaces everything with a lower number."""

    first: int
    content: bytes


Block: TypeAlias = Records | Checkpoint


encode_block = msgspec.msgpack.Encoder().encode
_decode: MsgpackDecoder[Block] = MsgpackDecoder(Block)


def read_blocks(name: str, values: Iterable[bytes]) -> tuple[Journal, int]:
    """Read blocks in the order of their keys. Return the journal and its highest number.

    :param name: the name of the database, for error messages
    :raises JournalDamaged: data is missing or changed
    """
    checkpoint: bytes | None = None
    records: list[bytes] = []
    last = 0
    for block in _after_checkpoint([_read(name, value) for value in values]):
        if isinstance(block, Checkpoint):
            checkpoint, last = block.content, block.first
        elif block.first == last + 1:
            records += block.records
            last += len(block.records)
        else:
            raise damaged(name, f"number {last + 1} is missing before number {block.first}")
    return Journal(records, checkpoint), last


def _after_checkpoint(blocks: list[Block]) -> list[Block]:
    """The newest checkpoint and everything after it."""
    for place in range(len(blocks) - 1, 0, -1):
        if isinstance(blocks[place], Checkpoint):
            return blocks[place:]
    return blocks


def _read(name: str, value: bytes) -> Block:
    try:
        block = _decode.decode(value)
    except msgspec.DecodeError as error:
        raise damaged(name, f"a value cannot be read ({error})") from None
    if isinstance(block, Records) and not block.records:
        raise damaged(name, f"the block {block.first} has no records")
    return block
