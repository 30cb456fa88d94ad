"""The ids of members.

A member has a new random id for each new storage. A named member keeps its name for ever: the id
begins with it, and ends with 8 random hexadecimal digits, like "db1-9c81d2e0". Other ids have 16
hexadecimal digits.
"""

import re
import secrets
from typing import Annotated, Final

import msgspec

NAME: Final = "[a-z0-9][a-z0-9-]{0,31}"
"""The regular expression of a member's name."""
NAME_DESCRIPTION: Final = "1 to 32 of a-z, 0-9 and '-', starting with a letter or a digit"
MEMBER_ID: Final = f"(?:[0-9a-f]{{16}}|{NAME}-[0-9a-f]{{8}})"
"""The regular expression of a member's id."""
MemberId = Annotated[str, msgspec.Meta(pattern=f"^{MEMBER_ID}$")]
"""The type of a member's id in a frame."""

_NAME: Final = re.compile(NAME)
_MEMBER_ID: Final = re.compile(MEMBER_ID)


def is_member_name(name: object) -> bool:
    """Whether a member can have this name."""
    return isinstance(name, str) and _NAME.fullmatch(name) is not None


def is_member_id(member: object) -> bool:
    """Whether a member can have this id."""
    return isinstance(member, str) and _MEMBER_ID.fullmatch(member) is not None


def name_of(member: str) -> str:
    """Return the name in the id of a member, or ""."""
    return member.rpartition("-")[0]


def new_member_id(name: str = "") -> str:
    """Make an id for a new member.

    :param name: "": it has none
    :raises ValueError: it can have no such name
    """
    if not name:
        return secrets.token_hex(8)
    if not is_member_name(name):
        raise ValueError(f"the name is {name!r}, but must be {NAME_DESCRIPTION}")
    return f"{name}-{secrets.token_hex(4)}"
