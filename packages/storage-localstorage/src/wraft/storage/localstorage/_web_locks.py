"""The browser's Web Locks and window events, for asyncio."""

import asyncio
from collections.abc import Callable
from contextlib import ExitStack
from typing import Any

from wraft.core import StorageError


class MemberLock:
    """The Web Lock of a member, held until `release` or until the tab closes.

    Deleting this object does not release the lock.
    """

    def __init__(self, name: str, release: Callable[[], Any]) -> None:
        self.name = name
        self.on_stolen: Callable[[], object] = lambda: None
        """Called when another tab has stolen the lock. A frozen tab finds out when it thaws."""
        self._release = release

    def release(self) -> None:
        """Release the lock. Idempotent. Other tabs can take it a moment later."""
        self._release()


class WebLocks:
    """The locks of this origin.

    :raises StorageError: the browser has none for this page
    """

    def __init__(self) -> None:
        from js import navigator  # noqa: PLC0415  exists only inside Pyodide

        self._locks: Any = getattr(navigator, "locks", None)
        if not hasattr(self._locks, "request"):
            raise StorageError(
                "This page cannot ensure that only one tab runs this member, because browsers "
                "offer Web Locks only over https and on localhost. Open the page at such an "
                "address, or in another browser."
            )

    async def held(self) -> set[str]:
        """Return the names of the locks that any tab holds."""
        return {str(lock.name) for lock in (await self._locks.query()).held}

    async def acquire(self, name: str, wait: float = 0) -> MemberLock | None:
        """Return the lock, or None if it is still taken after `wait` seconds."""
        # This request has no timeout, so a busy browser cannot make a free lock seem taken.
        if (lock := await self._request(name, ifAvailable=True)) or wait <= 0:
            return lock
        from js import AbortSignal  # noqa: PLC0415  exists only inside Pyodide

        return await self._request(name, signal=AbortSignal.timeout(round(wait * 1000)))

    async def steal(self, name: str) -> MemberLock | None:
        """Take the lock from whoever holds it."""
        return await self._request(name, steal=True)

    async def _request(self, name: str, **options: Any) -> MemberLock | None:
        from js import Object, Promise  # noqa: PLC0415  exist only inside Pyodide
        from pyodide.ffi import create_proxy, to_js  # noqa: PLC0415  likewise

        answer: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
        # The browser holds the lock until this promise is resolved.
        end = Promise.withResolvers()
        held = MemberLock(name, end.resolve)

        def granted(lock: Any) -> Any:
            if not answer.done():
                answer.set_result(bool(lock))
            return end.promise if lock else None

        callback = create_proxy(granted)

        def released(_: Any) -> None:
            callback.destroy()

        def report_theft() -> None:
            held.on_stolen()

        def failed(error: Any) -> None:
            callback.destroy()
            if answer.done():  # Deferred, so that a caller who just got it can set the callback.
                answer.get_loop().call_soon(report_theft)
            elif "signal" in options and options["signal"].aborted:
                answer.set_result(False)
            else:
                answer.set_exception(_refused(error))

        js_options = to_js(options, dict_converter=Object.fromEntries)
        self._locks.request(name, js_options, callback).then(released, failed)
        try:
            return held if await answer else None
        except asyncio.CancelledError:
            held.release()  # The browser may still grant it, and must then get it back.
            raise


def _refused(error: object) -> StorageError:
    return StorageError(
        f"The browser refuses this page its Web Locks ({error}), which ensure that only one tab "
        "runs this member. Allow this site to store data, then reload."
    )


def listen(cleanup: ExitStack, kind: str, handler: Callable[[], object]) -> None:
    """Call `handler` for each event of this kind on the window, until `cleanup` is closed."""
    import js  # noqa: PLC0415  exists only inside Pyodide
    from pyodide.ffi import create_proxy  # noqa: PLC0415  likewise

    listener = create_proxy(lambda _event: handler())
    js.addEventListener(kind, listener)
    cleanup.callback(listener.destroy)
    cleanup.callback(js.removeEventListener, kind, listener)


def on_page_hide(cleanup: ExitStack, handler: Callable[[], object]) -> None:
    """Call `handler` when the page closes, after earlier listeners. It must be idempotent."""
    for _ in range(2):  # Firefox may abort the first listener of a closing tab.
        listen(cleanup, "pagehide", handler)
