"""The parts of a browser that this package uses."""

from collections.abc import Callable
from typing import Any

from msgspec import Struct

from wraft.core import StorageUnavailable


class Browser(Struct, frozen=True):
    """JavaScript objects of a page, as Pyodide gives them. Tests use `fake.fake_browser`."""

    indexed_db: Any
    """The `IDBFactory`."""
    key_range: Any
    """The class `IDBKeyRange`."""
    storage_manager: Any
    """The page's `StorageManager`, which knows the quota. None if there is none."""
    proxy: Callable[[Callable[..., Any]], Any]
    """Makes a Python function callable from JavaScript, until its `destroy()`. Slow."""
    to_js: Callable[[bytes], Any]
    """Copies bytes into a new `Uint8Array`."""
    strict: Any
    """The options of a transaction that completes only when it is on the disk."""


def this_browser() -> Browser:
    """Return the browser that this page runs in.

    :raises StorageUnavailable: it has no IndexedDB for this page
    """
    import js  # noqa: PLC0415  exists only inside Pyodide
    from pyodide.ffi import create_proxy, to_js  # noqa: PLC0415  likewise

    try:
        factory = js.indexedDB
        factory.open  # noqa: B018  fails if the factory is null
    except AttributeError:
        raise _unavailable("it has no IndexedDB") from None
    except Exception as error:  # JsException exists only inside Pyodide
        raise _unavailable(str(error)) from error
    return Browser(
        factory,
        js.IDBKeyRange,
        getattr(js.navigator, "storage", None),
        create_proxy,
        to_js,
        to_js({"durability": "strict"}, dict_converter=js.Object.fromEntries),
    )


def _unavailable(why: str) -> StorageUnavailable:
    return StorageUnavailable(
        f"This browser has no database for this page ({why}), but a member needs one. Allow this "
        "site to store data (cookies and site data), leave private browsing, or use another "
        "browser."
    )
