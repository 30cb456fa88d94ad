"""Queries the site's remaining storage, and requests persistent storage.

A browser may evict a site's data when the disk is full, unless `navigator.storage.persist()` has
succeeded. Some browsers prompt the user for this, so the page requests it on a click, and not again
once the user has answered.

WebKit also deletes a site's data after seven days of use without a visit, unless the page runs from
the Home Screen or the Dock. It refuses `persist()` to every site to which that applies.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from wraft.storage.localstorage import is_webkit


class StorageEstimate(NamedTuple):
    """The browser's answers; None where it gives none."""

    persisted: bool | None = None  # the browser promised to keep the data
    usage: int | None = None  # bytes of this site, roughly
    quota: int | None = None  # bytes that this site may use


def may_expire(navigator: Any, estimate: StorageEstimate) -> bool:
    """Whether the browser deletes this site's data when the user stays away."""
    is_exempt = estimate.persisted or getattr(navigator, "standalone", False)
    return is_webkit(str(navigator.userAgent)) and not is_exempt


class StorageManager:
    """The browser's `StorageManager`. Parts of it may be missing.

    :param manager: `navigator.storage`, or None
    :param permissions: `navigator.permissions`, or None
    """

    def __init__(self, manager: Any, permissions: Any) -> None:
        self._manager = manager
        self._permissions = permissions
        self.estimate = StorageEstimate()
        self.has_data_to_keep = False
        """Whether this page has called `request_persistence`."""

    async def refresh(self) -> None:
        """Update `estimate`."""
        persisted = await self._call("persisted")
        estimate = await self._call("estimate")
        self.estimate = StorageEstimate(
            None if persisted is None else bool(persisted),
            None if estimate is None else int(estimate.usage),
            None if estimate is None else int(estimate.quota),
        )

    async def request_persistence(self, descriptor: Any) -> None:
        """Ask the browser to keep the data, unless it agreed already or the user refused.

        :param descriptor: `{name: "persistent-storage"}`, as a JavaScript object
        """
        self.has_data_to_keep = True
        if await self._call("persisted") or await self._is_denied(descriptor):
            return
        await self._call("persist")
        await self.refresh()

    async def _is_denied(self, descriptor: Any) -> bool:
        """Whether the user refused. A browser that cannot say never asks the user."""
        try:
            answer = await self._permissions.query(descriptor)
        except Exception:  # noqa: BLE001  JsException exists only inside Pyodide
            return False
        return str(answer.state) == "denied"

    async def _call(self, name: str) -> Any:
        try:
            return await getattr(self._manager, name)()
        except Exception:  # noqa: BLE001  JsException exists only inside Pyodide
            return None
