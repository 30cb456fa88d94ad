"""Connects the people of a session to this window's node and to its bar."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from wraft.web.presence.people import People
from wraft.web.presence.people_bar import PeopleBar
from wraft.web.presence.profile import Profile, load_profile, save_profile

if TYPE_CHECKING:
    from wraft.core import Node
    from wraft.storage.localstorage import Area
    from wraft.web.page.document import ShellDocument


class Presence:
    """Who is here, for one running member.

    :param area: remembers the name and colour of this window's person
    :param call_later: the event loop's
    :param clock: returns seconds, also after a reload of the page
    :param changed: called when people have come, gone or changed, also this window's
    """

    def __init__(
        self,
        node: Node[Any, Any],
        document: ShellDocument,
        area: Area,
        *,
        call_later: Callable[[float, Callable[[], None]], object],
        clock: Callable[[], float],
        changed: Callable[[], None],
    ) -> None:
        self._area = area
        self._changed = changed
        self.people = People(
            load_profile(area),
            send=node.send_message,
            call_later=call_later,
            clock=clock,
            changed=self._on_change,
        )
        self._bar = PeopleBar(document, self.people, self._on_profile)
        node.observe_messages(self.people.on_message)
        node.observe_status(self.people.on_status)

    def _on_change(self) -> None:
        self._bar.draw()
        self._changed()

    def _on_profile(self, profile: Profile) -> None:
        save_profile(self._area, profile)
        self.people.set_profile(profile)
        self._on_change()
