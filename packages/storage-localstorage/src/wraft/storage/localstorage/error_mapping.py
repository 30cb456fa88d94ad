"""Turns errors of the browser into errors of this package."""

from wraft.storage.localstorage.errors import LocalStorageError, StorageFull, StorageRefused


def is_quota_error(error: Exception) -> bool:
    """Whether the browser refused a write because the quota is used up.

    Reads the name of the error, because its class exists only inside Pyodide.
    """
    return getattr(error, "name", None) == "QuotaExceededError"


def storage_error(error: Exception) -> LocalStorageError:
    """Return the error of this package for an exception of the browser."""
    if isinstance(error, LocalStorageError):
        return error
    found: LocalStorageError
    if is_quota_error(error):
        found = StorageFull(
            "The browser's storage for this site is full, so this member has stopped writing. "
            "Everything stored before is intact. Delete old data of this site, "
            "then reload."
        )
    else:
        found = StorageRefused(
            f"The browser refused access to this site's storage ({error}), so this member has "
            "stopped writing. Everything stored before is intact. Check that the browser allows "
            "this site to store data, then reload."
        )
    found.__cause__ = error
    return found
