"""Lets another tab of this browser go on with the data, because only one may run its member."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Any, Final

from js import BroadcastChannel

from wraft.core import StorageInUse
from wraft.storage.localstorage import MemberLock, lock_member
from wraft.web.elements import listen

_FIRST: Final = "0" * 16
"""The lock has the form of a member's, and no session has this name."""
_RELEASE: Final = "release"
_ATTEMPTS: Final = 50
_INTERVAL: Final = 0.1
"""Seconds between two attempts. The other tab needs a moment to store everything."""


class OtherTabs:
    """The tabs with one session.

    :param release: called when another tab wants to go on: stop the member and release its lock
    :param use_code: called with the connection code that another tab was opened with
    """

    def __init__(
        self,
        app: str,
        session: str,
        release: Callable[[], None],
        use_code: Callable[[str], None],
    ) -> None:
        self._names = (app, session, session)
        self._channel = BroadcastChannel.new(f"raft-web/{app}/{session}")

        def take(event: Any) -> None:
            text = str(event.data)
            release() if text == _RELEASE else use_code(text)

        listen(self._channel, "message", take)

    async def lock(self) -> MemberLock:
        """Lock the session for this tab.

        :raises StorageInUse: another tab has it
        """
        # The lock has the name of a member with the session's name.
        return await lock_member(*self._names)

    async def take_over(self) -> bool:
        """Ask the other tab to stop; return whether it did."""
        self._channel.postMessage(_RELEASE)
        return await _lock_soon(self._names) is not None

    def pass_on(self, code: str) -> None:
        """Give a connection code to the tab that runs the member."""
        self._channel.postMessage(code)

    def close(self) -> None:
        """Do not listen to the other tabs any more."""
        self._channel.close()


async def lock_first(app: str) -> MemberLock | None:
    """Lock what a tab does that opens `app` without a link; wait while another tab does it.

    :returns: None if the other tab takes too long
    """
    return await _lock_soon((app, _FIRST, _FIRST))


async def _lock_soon(names: tuple[str, str, str]) -> MemberLock | None:
    for _ in range(_ATTEMPTS):
        try:
            return await lock_member(*names)
        except StorageInUse:
            await asyncio.sleep(_INTERVAL)
    return None
