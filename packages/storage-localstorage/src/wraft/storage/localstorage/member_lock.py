"""Ensures that only one tab runs a member. The browser releases a Web Lock when its tab closes."""

import asyncio
from collections.abc import Callable
from typing import Any

from wraft.core import StorageError, StorageInUse
from wraft.storage.indexeddb import journal_prefix


class MemberLock:
    """The lock of a member, held until `release` or until the tab closes.

    To delete this object does not release the lock.
    """

    __slots__ = ("_release", "name")

    def __init__(self, name: str, release: Callable[[], Any]) -> None:
        self.name = name
        self._release = release

    def release(self) -> None:
        """Release the lock. Idempotent. Other tabs can take it a moment later."""
        self._release()


async def lock_member(app: str, cluster_name: str, member: str) -> MemberLock:
    """Lock a member for this tab. Do it before you load its journal.

    :raises StorageInUse: another tab of this browser has the lock
    :raises StorageError: the browser has no Web Locks for this page
    :raises InvalidConfig: as `journal_prefix`
    """
    from js import navigator  # noqa: PLC0415 - it exists only inside Pyodide

    name = journal_prefix(app, cluster_name, member)
    locks: Any = getattr(navigator, "locks", None)
    if not hasattr(locks, "request"):
        raise StorageError(
            "This page cannot ensure that only one tab runs this member, because browsers offer "
            "Web Locks only over https and on localhost. Open the page at such an address, or in "
            "another browser."
        )
    answer, release = _request_lock(locks, name)
    try:
        is_available = await answer
    except asyncio.CancelledError:
        # The browser may still grant the lock later. Then it must be released at once.
        release()
        raise
    if not is_available:
        raise StorageInUse(
            "Another tab of this browser already runs this member. Use that tab, or close it and "
            "reload this one. A further member needs another host name, browser or profile."
        )
    return MemberLock(name, release)


def _request_lock(locks: Any, name: str) -> tuple[asyncio.Future[bool], Callable[[], Any]]:
    """Request a lock. Return whether it is available, and the function that releases it."""
    from js import Object, Promise  # noqa: PLC0415 - these exist only inside Pyodide
    from pyodide.ffi import create_proxy, to_js  # noqa: PLC0415 - likewise

    answer: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
    # The browser holds the lock until this promise is resolved.
    end = Promise.withResolvers()

    def granted(lock: Any) -> Any:
        if not answer.done():
            answer.set_result(bool(lock))
        return end.promise if lock else None

    callback = create_proxy(granted)

    def released(_: Any) -> None:
        callback.destroy()

    def failed(error: Any) -> None:
        callback.destroy()
        if not answer.done():
            answer.set_exception(
                StorageError(
                    f"The browser refuses this page its Web Locks ({error}), which ensure that "
                    "only one tab runs this member. Allow this site to store data, then reload."
                )
            )

    options = to_js({"ifAvailable": True}, dict_converter=Object.fromEntries)
    locks.request(name, options, callback).then(released, failed)
    return answer, end.resolve
