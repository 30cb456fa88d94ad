"""Remembers whose device each member is, also while it is away.

The names of a session are JSON in local storage, `raft-web-names/<app>/<session>`.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Final

import msgspec

if TYPE_CHECKING:
    from wraft.storage.localstorage import Area
    from wraft.web.app import Person

MAX_NAMES: Final = 50
"""The names that are remembered: of those who were seen last."""


class MemberNames:
    """The names of the people at the members of one session."""

    def __init__(self, area: Area, app: str, session: str) -> None:
        self._area = area
        self._key = _key(app, session)
        self._names = self._load()

    def _load(self) -> dict[str, str]:
        try:
            return msgspec.json.decode(str(self._area.getItem(self._key)), type=dict[str, str])
        except msgspec.MsgspecError:
            return {}  # none are stored

    def learn(self, people: Iterable[Person]) -> None:
        """Remember these people."""
        names = {person.member: person.name for person in people}
        if names.items() <= self._names.items():
            return
        known = {**{key: name for key, name in self._names.items() if key not in names}, **names}
        self._names = dict(list(known.items())[-MAX_NAMES:])
        try:
            self._area.setItem(self._key, msgspec.json.encode(self._names).decode())
        except Exception:  # noqa: BLE001  JsException exists only inside Pyodide
            return  # there is no space: they are known until the page is closed

    def put_into(self, text: str) -> str:
        """Replace the ids of members in a text by names."""
        for member, name in self._names.items():
            if member in text:
                text = text.replace(f"Device {member}", f"{name}'s device").replace(member, name)
        return text


def clear_names(area: Area, app: str, session: str) -> None:
    """Remove the names of a session."""
    area.removeItem(_key(app, session))


def _key(app: str, session: str) -> str:
    return f"raft-web-names/{app}/{session}"
