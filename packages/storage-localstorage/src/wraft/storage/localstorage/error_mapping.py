"""Turns errors of the browser into errors of this package."""

from wraft.core import StorageError, StorageFull


def is_quota_error(error: Exception) -> bool:
    """Whether the browser refused a write because the quota is used up.

    Reads the name of the error, because its class exists only inside Pyodide.
    """
    return getattr(error, "name", None) == "QuotaExceededError"


def storage_error(error: Exception) -> StorageError:
    """Return the error of this package for an exception of the browser."""
    if isinstance(error, StorageError):
        return error
    found: StorageError
    if is_quota_error(error):
        found = StorageFull(
            "The browser's storage for this site is full, so this member has stopped writing. "
            "Everything stored before is intact. Delete old data of this site, "
            "then reload."
        )
    else:
        found = StorageError(
            f"The browser refused access to this site's storage ({error}), so this member has "
            "stopped writing. Everything stored before is intact. Check that the browser allows "
            "this site to store data, then reload."
        )
    found.__cause__ = error
    return found
