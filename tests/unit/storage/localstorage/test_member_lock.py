"""With Web Locks that look like a browser's. `tests/browser` uses real ones."""

import asyncio
import sys
from collections.abc import Callable
from types import ModuleType, SimpleNamespace
from typing import Any

import pytest

from tests.fakes.indexeddb import FakeJsError
from tests.fakes.localstorage import Missing
from tests.unit.storage.localstorage.support import APP, CLUSTER, MEMBER, OTHER_MEMBER, PREFIX
from wraft.core import StorageError
from wraft.core.errors import StorageInUse
from wraft.storage.localstorage import lock_member


class Proxy:
    """A function that JavaScript can call until it is destroyed."""

    def __init__(self, function: Callable[[Any], Any]) -> None:
        self.function = function
        self.alive = True

    def __call__(self, argument: Any) -> Any:
        assert self.alive
        return self.function(argument)

    def destroy(self) -> None:
        assert self.alive
        self.alive = False


class Promise:
    def __init__(self) -> None:
        self.future: asyncio.Future[Any] = asyncio.get_running_loop().create_future()

    def then(self, fulfilled: Callable[[Any], None], rejected: Callable[[Any], None]) -> None:
        def settle(future: asyncio.Future[Any]) -> None:
            error = future.exception()
            if error is None:
                fulfilled(future.result())
            else:
                rejected(error)

        self.future.add_done_callback(settle)

    @staticmethod
    def withResolvers() -> SimpleNamespace:
        promise = Promise()

        def resolve(value: object = None) -> None:
            if not promise.future.done():
                promise.future.set_result(value)

        return SimpleNamespace(promise=promise, resolve=resolve)


class Locks:
    """The `navigator.locks` of an origin."""

    def __init__(self) -> None:
        self.holders: dict[str, Promise] = {}
        self.callbacks: list[Proxy] = []
        self.promises: list[Promise] = []
        self.error: Exception | None = None

    @property
    def held(self) -> set[str]:
        return set(self.holders)

    async def query(self) -> SimpleNamespace:
        return SimpleNamespace(held=[SimpleNamespace(name=name) for name in self.holders])

    def request(self, name: str, options: dict[str, Any], callback: Proxy) -> Promise:
        self.callbacks.append(callback)
        self.promises.append(promise := Promise())
        asyncio.get_running_loop().call_soon(self.answer, name, options, callback, promise)
        return promise

    def answer(self, name: str, options: dict[str, Any], callback: Proxy, promise: Promise) -> None:
        if self.error is not None:
            promise.future.set_exception(self.error)
        elif name not in self.holders or "steal" in options:
            self.grant(name, callback, promise)
        elif "ifAvailable" in options:
            assert callback(Missing()) is None
            promise.future.set_result(None)
        elif options["signal"].aborted:
            promise.future.set_exception(FakeJsError("TimeoutError", "signal timed out"))
        else:
            loop = asyncio.get_running_loop()
            loop.call_later(0.01, self.answer, name, options, callback, promise)

    def grant(self, name: str, callback: Proxy, promise: Promise) -> None:
        if name in self.holders:
            self.holders[name].future.set_exception(FakeJsError("AbortError", "stolen"))
        self.holders[name] = promise
        wait = callback(SimpleNamespace(name=name))
        assert isinstance(wait, Promise)

        def release(_: object) -> None:
            if self.holders.get(name) is promise:
                del self.holders[name]
            if not promise.future.done():
                promise.future.set_result(None)

        wait.future.add_done_callback(release)


def timeout_signal(milliseconds: int) -> SimpleNamespace:
    signal = SimpleNamespace(aborted=False)
    asyncio.get_running_loop().call_later(milliseconds / 1000, setattr, signal, "aborted", True)
    return signal


def open_page(monkeypatch: pytest.MonkeyPatch, navigator: object, **more: object) -> None:
    """Install the modules of Pyodide, with this navigator and more globals."""
    js, ffi = ModuleType("js"), ModuleType("pyodide.ffi")
    vars(js).update(navigator=navigator, Promise=Promise, Object=SimpleNamespace(fromEntries=dict))
    vars(js).update(AbortSignal=SimpleNamespace(timeout=timeout_signal), **more)
    vars(ffi).update(
        create_proxy=Proxy, to_js=lambda value, *, dict_converter: dict_converter(value)
    )
    monkeypatch.setitem(sys.modules, "js", js)
    monkeypatch.setitem(sys.modules, "pyodide", ModuleType("pyodide"))
    monkeypatch.setitem(sys.modules, "pyodide.ffi", ffi)


@pytest.fixture
def locks(monkeypatch: pytest.MonkeyPatch) -> Locks:
    locks = Locks()
    open_page(monkeypatch, SimpleNamespace(locks=locks))
    return locks


async def settled() -> None:
    for _ in range(5):
        await asyncio.sleep(0)


async def test_one_tab_at_a_time_holds_the_lock_of_a_member(locks: Locks) -> None:
    lock = await lock_member(APP, CLUSTER, MEMBER)
    with pytest.raises(StorageInUse, match="Another tab of this browser already runs"):
        await lock_member(APP, CLUSTER, MEMBER, wait=0.01)
    assert locks.held == {PREFIX} == {lock.name}
    lock.release()
    lock.release()
    await settled()
    assert locks.held == set()
    assert not any(callback.alive for callback in locks.callbacks)
    await lock_member(APP, CLUSTER, MEMBER)
    await lock_member(APP, CLUSTER, OTHER_MEMBER)
    await lock_member("bench", CLUSTER, MEMBER)
    assert len(locks.held) == 3


@pytest.mark.parametrize("navigator", [SimpleNamespace(), SimpleNamespace(locks=Missing())])
async def test_a_page_without_web_locks_is_refused(
    monkeypatch: pytest.MonkeyPatch, navigator: object
) -> None:
    open_page(monkeypatch, navigator)
    with pytest.raises(StorageError, match="only over https and on localhost"):
        await lock_member(APP, CLUSTER, MEMBER)


async def test_a_page_that_may_not_use_web_locks_is_refused(locks: Locks) -> None:
    locks.error = FakeJsError("SecurityError", "a reason")
    with pytest.raises(StorageError, match="a reason"):
        await lock_member(APP, CLUSTER, MEMBER)
    assert [callback.alive for callback in locks.callbacks] == [False]


async def test_a_stolen_lock_is_reported(locks: Locks) -> None:
    lock = await lock_member(APP, CLUSTER, MEMBER)
    stolen = asyncio.Event()
    lock.on_stolen = stolen.set
    locks.promises[0].future.set_exception(FakeJsError("AbortError", "stolen"))
    await settled()
    assert stolen.is_set()
    lock.release()
    await settled()


async def test_a_cancelled_request_holds_no_lock(locks: Locks) -> None:
    task = asyncio.get_running_loop().create_task(lock_member(APP, CLUSTER, MEMBER))
    await asyncio.sleep(0)
    task.cancel()
    with pytest.raises(asyncio.CancelledError):
        await task
    await settled()
    assert len(locks.callbacks) == 1
    assert locks.held == set()


async def test_a_lock_is_awaited_until_its_holder_releases_it(locks: Locks) -> None:
    first = await lock_member(APP, CLUSTER, MEMBER)
    second = asyncio.ensure_future(lock_member(APP, CLUSTER, MEMBER, wait=60))
    await settled()
    assert not second.done()
    first.release()
    assert locks.held == {(await second).name}
