"""The names of databases.

Each member has its own:

raft/<app>/<cluster>/<member>/journal     the whole journal
raft/<app>/<cluster>/<member>/vital       the newest synced record, if the journal is elsewhere
"""

import re
from typing import NamedTuple

from wraft.core import InvalidConfig

JOURNAL = "journal"
SYNCED = "vital"

_APP = re.compile(r"[a-z0-9][a-z0-9_-]{0,31}")
_ID = re.compile(r"[0-9a-f]{16}")
_MEMBER = re.compile(r"[0-9a-f]{16}|[a-z0-9][a-z0-9-]{0,31}-[0-9a-f]{8}")


class DatabaseName(NamedTuple):
    """The parts of a database's name."""

    app: str
    cluster_name: str
    member: str
    purpose: str

    def __str__(self) -> str:
        return "/".join(("raft", *self))


def journal_name(app: str, cluster_name: str, member: str) -> str:
    """Return the name of the database for a member's journal.

    :param app: 1 to 32 of a-z, 0-9, "-" and "_", starting with a letter or a digit
    :param cluster_name: the first 16 hexadecimal digits of a room id
    :param member: 16 hexadecimal digits; or a name of at most 32 of a-z, 0-9 and "-", then "-"
        and 8 of them
    :raises InvalidConfig: one of them is something else
    """
    return _checked(DatabaseName(app, cluster_name, member, JOURNAL))


def synced_name(app: str, cluster_name: str, member: str) -> str:
    """Return the name of the database for a member's synced record.

    :raises InvalidConfig: as `journal_name`
    """
    return _checked(DatabaseName(app, cluster_name, member, SYNCED))


def parse_name(name: str) -> DatabaseName | None:
    """Return the parts of a database's name, or None if it is not one of this package."""
    parts = name.split("/")
    if len(parts) != 5 or parts[0] != "raft" or parts[4] not in {JOURNAL, SYNCED}:
        return None
    found = DatabaseName(*parts[1:])
    try:
        _checked(found)
    except InvalidConfig:
        return None
    return found


def check_name(name: str, purpose: str) -> str:
    """Return `name`, if it is the name of a database for this purpose.

    :raises InvalidConfig: it is not
    """
    parts = parse_name(str(name))
    if parts is None or parts.purpose != purpose:
        raise InvalidConfig(f"{name!r} is not the name of a {purpose} database")
    return name


def check_app(app: str) -> None:
    """:raises InvalidConfig: `app` is no name of an app"""
    if not _matches(_APP, app):
        raise InvalidConfig(
            "app must be 1 to 32 of a-z, 0-9, '-' and '_', starting with a letter or a digit, not "
            f"{app!r}"
        )


def check_cluster_name(cluster_name: str) -> None:
    """:raises InvalidConfig: `cluster_name` is no name of a cluster, but for example its key"""
    if not _matches(_ID, cluster_name):
        # The message must not show the value: it could be the cluster key.
        raise InvalidConfig(
            "cluster_name must be the first 16 hexadecimal digits (0-9, a-f) of a room id, not "
            f"{len(str(cluster_name))} characters or other ones"
        )


def _checked(name: DatabaseName) -> str:
    check_app(name.app)
    check_cluster_name(name.cluster_name)
    if not _matches(_MEMBER, name.member):
        raise InvalidConfig(
            "member must be 16 hexadecimal digits (0-9, a-f), or a name, '-' and 8 of them, not "
            f"{name.member!r}"
        )
    return str(name)


def _matches(pattern: re.Pattern[str], value: object) -> bool:
    return isinstance(value, str) and pattern.fullmatch(value) is not None
