"""Names the members of a window, so that they return after its storage was cleared.

The browser keeps `window.name` until the window is closed, whatever it deletes. So a member that
joins again has the name of the lost one, and takes its place (`wraft.core.types.name_of`).

The window can also go to another origin, where it has another storage. The member of the first one
is not lost then, so its name does not count there.
"""

from __future__ import annotations

import re
import secrets
from typing import TYPE_CHECKING, Final

from wraft.core.types import name_of
from wraft.transport.common.member_id import new_member_id

if TYPE_CHECKING:
    from wraft.web.dom import JsWindow

_OURS: Final = re.compile(r"raft-member (\S+) ([a-z0-9-]+)")


def identify_member(window: JsWindow, stored: str | None) -> str:
    """Return the id of this window's member: the stored one, or a new one with the window's name.

    If another page has named the window, the id has no name.
    """
    known = _OURS.fullmatch(str(window.name))
    if window.name and known is None:
        return stored or new_member_id()
    origin = str(window.origin)
    name = known[2] if known and known[1] == origin else secrets.token_hex(4)
    member = stored or new_member_id(name)
    if name := name_of(member):
        window.name = f"raft-member {origin} {name}"
    return member
