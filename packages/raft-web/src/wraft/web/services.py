"""What the parts of a page share: the document, messages, the dialog, tasks and timers."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Coroutine
from typing import TYPE_CHECKING, Any

from wraft.core import StorageInUse
from wraft.web.notices.errors import error_screen
from wraft.web.page.messages import ConfirmDialog, MessageBar

if TYPE_CHECKING:
    from wraft.storage.localstorage import Area
    from wraft.web.page.document import ShellDocument
    from wraft.web.page.settings import Settings
    from wraft.web.page.urls import PageAddress
    from wraft.web.storage.storage_manager import StorageManager

_log = logging.getLogger("wraft.web")


class Services:
    """One object for the whole page.

    :param persistent_storage: `{name: "persistent-storage"}`, as a JavaScript object
    :param tab_area: the tab's `sessionStorage`
    :param can_share: whether the device has a dialog that sends a link
    """

    def __init__(
        self,
        settings: Settings,
        document: ShellDocument,
        address: PageAddress,
        storage_manager: StorageManager,
        persistent_storage: Any,
        *,
        tab_area: Area,
        can_share: bool = False,
    ) -> None:
        self.settings = settings
        self.document = document
        self.address = address
        self.storage_manager = storage_manager
        self.tab_area = tab_area
        self.can_share = can_share
        self.messages = MessageBar(document)
        self.dialog = ConfirmDialog(document)
        self._persistent_storage = persistent_storage
        self._tasks: set[asyncio.Task[None]] = set()

    def spawn(self, work: Coroutine[Any, Any, None]) -> None:
        """Run `work` in a task. If it raises, the error screen shows why."""
        task = asyncio.get_running_loop().create_task(self._run(work))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _run(self, work: Coroutine[Any, Any, None]) -> None:
        try:
            await work
        except Exception as error:  # noqa: BLE001  (the user must learn of any error)
            if not isinstance(error, StorageInUse):
                _log.exception("The page cannot continue")
            self.document.show_error(*error_screen(error, self.settings.noun))

    def call_later(self, delay: float, callback: Callable[[], None]) -> None:
        """Call `callback` after `delay` seconds."""
        asyncio.get_running_loop().call_later(delay, callback)

    def request_persistence(self) -> None:
        """Ask the browser to keep the stored data. Call it on a click: the browser may ask back."""
        self.spawn(self.storage_manager.request_persistence(self._persistent_storage))
