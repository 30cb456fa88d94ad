"""The ids of members.

A member gets a new random id with each new storage. The id of a named member is its name followed
by 8 random hexadecimal digits, such as "db1-9c81d2e0". Other ids are 16 hexadecimal digits.
"""

import re
import secrets
from typing import Annotated, Final

import msgspec

from wraft.transport.common.redaction import safe_repr

NAME: Final = "[a-z0-9][a-z0-9-]{0,31}"
NAME_DESCRIPTION: Final = "1 to 32 of a-z, 0-9 and '-', starting with a letter or a digit"
NODE_ID: Final = f"(?:[0-9a-f]{{16}}|{NAME}-[0-9a-f]{{8}})"
CheckedNodeId = Annotated[str, msgspec.Meta(pattern=f"^{NODE_ID}$")]
"""A `NodeId` in a frame, which must have the form that `new_node_id` generates."""

_NAMED: Final = re.compile(r"(.+)-[0-9a-f]{8}")
_NAME: Final = re.compile(NAME)
_NODE_ID: Final = re.compile(NODE_ID)


def is_member_name(name: object) -> bool:
    """Whether `name` is a valid member name."""
    return isinstance(name, str) and _NAME.fullmatch(name) is not None


def is_node_id(member: object) -> bool:
    """Whether `member` is a valid member id."""
    return isinstance(member, str) and _NODE_ID.fullmatch(member) is not None


def name_of(node_id: str) -> str:
    """The same as `wraft.core.name_of`, which this package cannot import."""
    match = _NAMED.fullmatch(node_id)
    return "" if match is None else match[1]


def new_node_id(name: str = "") -> str:
    """Generate a random id for a new member.

    :param name: the member's name, or "" for an unnamed member
    :raises ValueError: the name is invalid
    """
    if not name:
        return secrets.token_hex(8)
    if not is_member_name(name):
        raise ValueError(f"the name is {safe_repr(name)}, but must be {NAME_DESCRIPTION}")
    return f"{name}-{secrets.token_hex(4)}"
