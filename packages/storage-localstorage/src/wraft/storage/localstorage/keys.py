"""The names of keys.

All keys of a member start with `raft/<app>/<cluster>/<member>/`:

owner           the version of the format, and a token of the last window that loaded the journal
checkpoint      the checkpoint, if there is one
r000000000001   one record; the numbers have no gaps
"""

import re

from wraft.core import InvalidConfig

OWNER = "owner"
CHECKPOINT = "checkpoint"
RECORD = "r"
DIGITS = 12

_APP = re.compile(r"[a-z0-9][a-z0-9_-]{0,31}")
_ID = re.compile(r"[0-9a-f]{16}")
_MEMBER = re.compile(r"[0-9a-f]{16}|[a-z0-9][a-z0-9-]{0,31}-[0-9a-f]{8}")


def app_prefix(app: str) -> str:
    """Return the start of all keys of an app.

    :param app: 1 to 32 of a-z, 0-9, "-" and "_", starting with a letter or a digit
    :raises InvalidConfig: it is something else
    """
    if not _matches(_APP, app):
        raise InvalidConfig(
            "app must be 1 to 32 of a-z, 0-9, '-' and '_', starting with a letter or a digit, not "
            f"{app!r}"
        )
    return f"raft/{app}/"


def cluster_prefix(app: str, cluster_name: str) -> str:
    """Return the start of all keys of a cluster.

    :param cluster_name: the first 16 hexadecimal digits of a room id
    :raises InvalidConfig: it is something else, or as `app_prefix`
    """
    if not _matches(_ID, cluster_name):
        # The message must not show the value: it could be the cluster key.
        raise InvalidConfig(
            "cluster_name must be the first 16 hexadecimal digits (0-9, a-f) of a room id, not "
            f"{len(str(cluster_name))} characters or other ones"
        )
    return f"{app_prefix(app)}{cluster_name}/"


def journal_prefix(app: str, cluster_name: str, member: str) -> str:
    """Return the start of all keys of a member.

    :param member: 16 hexadecimal digits; or a name of at most 32 of a-z, 0-9 and "-", then "-"
        and 8 of them
    :raises InvalidConfig: it is something else, or as `cluster_prefix`
    """
    if not _matches(_MEMBER, member):
        raise InvalidConfig(
            "member must be 16 hexadecimal digits (0-9, a-f), or a name, '-' and 8 of them, not "
            f"{member!r}"
        )
    return f"{cluster_prefix(app, cluster_name)}{member}/"


def check_journal_prefix(prefix: str) -> str:
    """Return `prefix`, if `journal_prefix` could have returned it.

    :raises InvalidConfig: it could not
    """
    parts = str(prefix).split("/")
    if len(parts) != 5 or parts[0] != "raft" or parts[4] != "":
        raise InvalidConfig(f"{prefix!r} is not the prefix of a journal: use journal_prefix()")
    return journal_prefix(*parts[1:4])


def record_name(sequence: int) -> str:
    """Return the last part of a record's key. Records are numbered from 1."""
    return f"{RECORD}{sequence:0{DIGITS}d}"


def sequence_of(name: str) -> int:
    """Return the number of a record from the last part of its key. 0: it is no record's key."""
    digits = name[len(RECORD) :]
    if name[: len(RECORD)] != RECORD or len(digits) != DIGITS or not digits.isascii():
        return 0
    return int(digits) if digits.isdigit() else 0


def _matches(pattern: re.Pattern[str], value: object) -> bool:
    return isinstance(value, str) and pattern.fullmatch(value) is not None
