"""The journal's format in IndexedDB: its blocks, the completeness check, and database names.

Each value is a *block* in MessagePack: a checkpoint, or the records of one transaction. Records and
checkpoints are numbered together from 1, without gaps. The key of a block is its first number. Any
blocks before the newest checkpoint are ignored.
"""

import re
from collections.abc import Iterable, Sequence
from typing import NamedTuple, TypeAlias

import msgspec
from msgspec import Struct

from wraft.core import InvalidConfig, Journal, MsgpackDecoder
from wraft.core.errors import JournalDamaged
from wraft.storage.indexeddb._browser import damaged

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
            checkpoint = block.content
            last = block.first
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


# --- the names of a member, in IndexedDB and in localStorage -------------------------------------
# All start with `raft/<app>/<cluster name>/<member>/`. A database has its purpose after that:
#
# journal     the whole journal
# vital       the newest synced record, if the journal is elsewhere
# backup      a copy of items of localStorage

JOURNAL = "journal"
"""The purpose of a database that holds a whole journal."""
SYNCED = "vital"
"""The purpose of a database that holds only the newest synced record."""
BACKUP = "backup"
"""The purpose of a database in which earlier versions kept a copy of items of localStorage."""
PURPOSES = (JOURNAL, SYNCED, BACKUP)

_APP = re.compile(r"[a-z0-9][a-z0-9_-]{0,31}")
_CLUSTER_NAME = re.compile(r"[0-9a-f]{16}")
_MEMBER = re.compile(r"[0-9a-f]{16}|[a-z0-9][a-z0-9-]{0,31}-[0-9a-f]{8}")


def app_prefix(app: str) -> str:
    """Return the prefix of all of an app's keys and database names.

    :param app: 1 to 32 of a-z, 0-9, "-" and "_", starting with a letter or a digit
    :raises InvalidConfig: `app` is invalid
    """
    if not _matches(_APP, app):
        raise InvalidConfig(
            "app must be 1 to 32 of a-z, 0-9, '-' and '_', starting with a letter or a digit, not "
            f"{app!r}"
        )
    return f"raft/{app}/"


def cluster_prefix(app: str, cluster_name: str) -> str:
    """Return the prefix of all of a cluster's keys and database names.

    :param cluster_name: the first 16 hexadecimal digits of a room id
    :raises InvalidConfig: an argument is invalid
    """
    if not _matches(_CLUSTER_NAME, cluster_name):
        # The message must not show the value: it could be the cluster key.
        raise InvalidConfig(
            "cluster_name must be the first 16 hexadecimal digits (0-9, a-f) of a room id, not "
            f"{len(str(cluster_name))} characters or other ones"
        )
    return f"{app_prefix(app)}{cluster_name}/"


def journal_prefix(app: str, cluster_name: str, member: str) -> str:
    """Return the prefix of all of a member's keys and database names.

    :param member: 16 hexadecimal digits; or a name of at most 32 of a-z, 0-9 and "-", then "-"
        and 8 hexadecimal digits
    :raises InvalidConfig: an argument is invalid
    """
    if not _matches(_MEMBER, member):
        raise InvalidConfig(
            "member must be 16 hexadecimal digits (0-9, a-f), or a name, '-' and 8 of them, not "
            f"{member!r}"
        )
    return f"{cluster_prefix(app, cluster_name)}{member}/"


def journal_name(app: str, cluster_name: str, member: str) -> str:
    """Return the name of the database for a member's journal.

    :raises InvalidConfig: the app's name, the cluster's name or the member's id is invalid
    """
    return journal_prefix(app, cluster_name, member) + JOURNAL


def synced_name(app: str, cluster_name: str, member: str) -> str:
    """Return the name of the database for a member's synced record.

    :raises InvalidConfig: the app's name, the cluster's name or the member's id is invalid
    """
    return journal_prefix(app, cluster_name, member) + SYNCED


def only_member(app: str, members: Sequence[str]) -> str | None:
    """Return the one member that a browser stores for a cluster, or None.

    :raises JournalDamaged: there are several
    """
    if len(members) > 1:
        raise JournalDamaged(
            f"This browser stores {len(members)} members of one cluster of {app!r} "
            f"({', '.join(members)}), but there can be only one. Clear this cluster's storage here "
            "and join again as a new member."
        )
    return members[0] if members else None


class DatabaseName(NamedTuple):
    """The parts of a database's name."""

    app: str
    cluster_name: str
    member: str
    purpose: str

    def __str__(self) -> str:
        return "/".join(("raft", *self))


def parse_name(name: str) -> DatabaseName | None:
    """Return the parts of a database's name, or None if it is not one of ours."""
    parts = name.split("/")
    if len(parts) != 5 or parts[0] != "raft" or parts[4] not in PURPOSES:
        return None
    try:
        journal_prefix(*parts[1:4])
    except InvalidConfig:
        return None
    return DatabaseName(*parts[1:])


def check_name(name: str, purpose: str) -> str:
    """Return `name`, if it is the name of a database for this purpose.

    :raises InvalidConfig: it is not
    """
    parts = parse_name(str(name))
    if parts is None or parts.purpose != purpose:
        raise InvalidConfig(f"{name!r} is not the name of a {purpose} database")
    return name


def _matches(pattern: re.Pattern[str], value: object) -> bool:
    return isinstance(value, str) and pattern.fullmatch(value) is not None
