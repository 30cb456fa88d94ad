"""The parts of a browser that this package uses, and what its errors mean."""

from collections.abc import Callable
from typing import Any

from msgspec import Struct

from wraft.core import StorageError
from wraft.core.errors import JournalDamaged, StorageFailed, StorageFull, UnsupportedVersion


class Browser(Struct, frozen=True):
    """A page's JavaScript objects, as exposed by Pyodide. Tests replace them with fakes."""

    indexed_db: Any
    """The `IDBFactory`."""
    key_range: Any
    """The class `IDBKeyRange`."""
    storage_manager: Any
    """The page's `StorageManager`, which knows the quota, or None."""
    proxy: Callable[[Callable[..., Any]], Any]
    """Makes a Python function callable from JavaScript, until its `destroy()`. Slow."""
    to_js: Callable[[bytes], Any]
    """Copies bytes into a new `Uint8Array`."""
    strict: Any
    """Options for a transaction that completes only once it is on disk."""


def this_browser() -> Browser:
    """Return the browser that this page runs in.

    :raises StorageFailed: it has no IndexedDB for this page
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


def _unavailable(why: str) -> StorageFailed:
    return StorageFailed(
        f"This browser has no database for this page ({why}), but a member needs one. Allow this "
        "site to store data (cookies and site data), leave private browsing, or use another "
        "browser."
    )


# --- errors --------------------------------------------------------------------------------------

NEW_MEMBER = (
    "Nothing was changed. If the cluster has other members, they have the data: clear this "
    "cluster's storage here and join again as a new member."
)
"""What a user can do when a database cannot be used."""

OTHER_WRITER = (
    "Another window has written to this member's database, so this window has stopped writing. Use "
    "the other window, or close it and reload this one."
)


def storage_error(error: Any) -> StorageError:
    """Return the `StorageError` for a browser exception, or for the reason of an abort.

    This goes by the error's name, because its class exists only inside Pyodide. The reason of an
    abort may be null.
    """
    if isinstance(error, StorageError):
        return error
    name = str(getattr(error, "name", ""))
    found: StorageError
    if name == "QuotaExceededError":
        found = StorageFull(
            "The browser's storage for this site is full, so this member has stopped writing. "
            "Everything stored before is intact. Delete old data of this site, "
            "then reload."
        )
    elif name == "ConstraintError":
        found = StorageError(OTHER_WRITER)
    elif name == "VersionError":
        found = UnsupportedVersion(
            "A later version of this program has stored this member's data. Nothing was changed. "
            "Reload the page to get that version."
        )
    else:
        if name:
            reason = f"{name}: {getattr(error, 'message', '')}"
        else:
            reason = str(error) if isinstance(error, Exception) else "no reason given"
        found = StorageError(
            f"The browser refused access to this site's storage ({reason}), so this member has "
            "stopped writing. Everything stored before is intact. Check that the browser allows "
            "this site to store data and that the disk is not full, then reload."
        )
    if isinstance(error, BaseException):
        found.__cause__ = error
    return found


def damaged(name: str, what: str) -> JournalDamaged:
    """Return the error for missing or changed data in the database `name`."""
    return JournalDamaged(f"This member's database {name} is damaged: {what}. {NEW_MEMBER}")
