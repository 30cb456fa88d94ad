"""JavaScript objects as Pyodide shows them: errors, proxies, arrays, promises and key ranges."""

# ruff: noqa: N802, FBT001, FBT002  (the names and arguments are JavaScript's)

import asyncio
from collections.abc import Callable, Generator
from typing import Any


class FakeJsError(Exception):
    """A JavaScript error with its name, as Pyodide's `JsException`."""

    def __init__(self, name: str, message: str = "") -> None:
        super().__init__(f"{name}: {message}")
        self.name = name
        self.message = message


class FakeProxy:
    """A Python function that JavaScript can call until `destroy`.

    :param live: the proxies that are not destroyed yet
    """

    def __init__(self, function: Callable[..., Any], live: set["FakeProxy"]) -> None:
        self._function = function
        self._live = live
        live.add(self)

    def __call__(self, *arguments: Any) -> Any:
        if self not in self._live:
            raise AssertionError("a proxy was called after it was destroyed")
        return self._function(*arguments)

    def destroy(self) -> None:
        """Allow no more calls. Call it once."""
        self._live.remove(self)


class FakeUint8Array:
    """A `Uint8Array`."""

    def __init__(self, data: bytes) -> None:
        self._data = bytes(data)

    def __len__(self) -> int:
        return len(self._data)

    def to_bytes(self) -> bytes:
        """Return a copy for Python."""
        return self._data


class FakeArray(list[Any]):
    """An `Array`."""

    def to_py(self) -> list[Any]:
        """Return a copy for Python."""
        return list(self)


class FakePromise:
    """A promise that is already settled."""

    def __init__(self, result: Any = None, error: Exception | None = None) -> None:
        self._result = result
        self._error = error

    def then(self, fulfilled: Callable[[Any], Any], rejected: Callable[[Any], Any]) -> None:
        """Call one of them in a later turn of the event loop."""
        loop = asyncio.get_running_loop()
        if self._error is None:
            loop.call_soon(fulfilled, self._result)
        else:
            loop.call_soon(rejected, self._error)

    def __await__(self) -> Generator[Any, None, Any]:
        yield from asyncio.sleep(0).__await__()
        if self._error is not None:
            raise self._error
        return self._result


class FakeKeyRange:
    """An `IDBKeyRange` of numbers."""

    def __init__(self, lower: float, upper: float, *, is_open: bool = False) -> None:
        self._lower, self._upper, self._open = lower, upper, is_open

    @staticmethod
    def lowerBound(lower: float, is_open: bool = False) -> "FakeKeyRange":
        """Return the range from a key on, without the key itself if `is_open`."""
        return FakeKeyRange(lower, float("inf"), is_open=is_open)

    @staticmethod
    def bound(lower: float, upper: float) -> "FakeKeyRange":
        """Return the range from one key to another, both included."""
        return FakeKeyRange(lower, upper)

    def __contains__(self, key: float) -> bool:
        return self._lower <= key <= self._upper and not (self._open and key == self._lower)
