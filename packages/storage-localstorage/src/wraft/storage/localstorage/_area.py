"""The storage area: `window.localStorage`, or an object with the same methods."""

# ruff: noqa: N802  (the names are JavaScript's)

from functools import cache
from typing import Any, Protocol

from wraft.core.errors import StorageFailed

QUOTA = 5_242_880
"""The per-origin limit, including keys, in *units*.

In Chromium and Firefox, a unit is a UTF-16 code unit. In WebKit it is a byte, and a string with any
character above U+00FF takes two for each code unit.
"""


class Area(Protocol):
    """The methods of JavaScript's `Storage` that this package calls.

    For a missing key, `getItem` returns a non-string. In Pyodide that is `jsnull`, not None.
    """

    @property
    def length(self) -> int: ...
    def key(self, index: int, /) -> Any: ...
    def getItem(self, key: str, /) -> Any: ...
    def setItem(self, key: str, value: str, /) -> Any: ...
    def removeItem(self, key: str, /) -> Any: ...


def local_area() -> Area:
    """Return this page's `localStorage`.

    :raises StorageFailed: the browser has none for this page
    """
    import js  # noqa: PLC0415  exists only inside Pyodide

    try:
        area: Area = js.localStorage
        area.length  # noqa: B018  fails if the area is null
    except AttributeError:
        raise StorageFailed(
            "This browser has no local storage, but a member needs one. Use another browser."
        ) from None
    except Exception as error:
        raise StorageFailed(
            f"The browser refuses this page its local storage ({error}). Allow this site to store "
            "data (cookies and site data), then reload."
        ) from error
    return area


def keys_under(area: Area, prefix: str) -> list[str]:
    """Return all keys that start with `prefix`, in no particular order.

    Reads all keys of the origin, about 3 microseconds each.
    """
    # A JavaScript object can list its keys in one call. In Firefox, `key(n)` walks over n keys, so
    # calling it for each of 20,000 keys would take more than a second.
    list_keys = getattr(area, "object_keys", None)
    if list_keys is not None:
        keys = list_keys().to_py()
    else:
        key_at = area.key
        keys = [key_at(index) for index in range(area.length)]
    return [key for key in keys if isinstance(key, str) and key.startswith(prefix)]


def code_units(text: str) -> int:
    """Return the length of `text` in UTF-16 code units. A character above U+FFFF counts twice."""
    if text.isascii():
        return len(text)
    return len(text.encode("utf-16-le", "surrogatepass")) // 2


def units(text: str) -> int:
    """Return how much of the `QUOTA` a key or a value takes in this browser."""
    if text.isascii():
        return len(text)
    try:
        return len(text.encode("latin-1"))
    except UnicodeEncodeError:
        return wide_units(code_units(text))


def wide_units(length: int) -> int:
    """Return the `units` of `length` code units, of which at least one is above U+00FF."""
    return 2 * length if _counts_bytes() else length


def is_webkit(user_agent: str) -> bool:
    """Whether this is Safari, another browser on iOS, or another one with their engine."""
    # Chromium still names the version of WebKit from which it was forked.
    return "AppleWebKit/" in user_agent and "AppleWebKit/537.36" not in user_agent


@cache
def _counts_bytes() -> bool:
    try:
        from js import navigator  # noqa: PLC0415  exists only inside Pyodide
    except ImportError:
        return False
    return is_webkit(str(navigator.userAgent))
