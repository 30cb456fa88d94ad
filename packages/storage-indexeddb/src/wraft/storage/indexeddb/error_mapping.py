"""Turns errors of the browser into errors of this package."""

from typing import Any

from wraft.core import JournalDamaged, StorageError, StorageFull, UnsupportedVersion

NEW_MEMBER = (
    "Nothing was changed. If the cluster has other members, they have the data: clear this "
    "cluster's storage here and join again as a new member."
)
"""What a user can do when a database cannot be used."""


def storage_error(error: Any) -> StorageError:
    """Return the error of this package for an exception, or for the reason of an abort.

    Reads the name of the error, because its class exists only inside Pyodide. The reason of an
    abort can be null.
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
        found = StorageError(
            "Another window has written to this member's database, so this window has stopped "
            "writing. Use the other window, or close it and reload this one."
        )
    elif name == "VersionError":
        found = UnsupportedVersion(
            "A later version of this program has stored this member's data. Nothing was changed. "
            "Reload the page to get that version."
        )
    else:
        reason = f"{name}: {getattr(error, 'message', '')}" if name else f"no reason given, {error}"
        found = StorageError(
            f"The browser refused access to this site's database ({reason}), so this member has "
            "stopped writing. Everything stored before is intact. Check that the browser allows "
            "this site to store data and that the disk is not full, then reload."
        )
    if isinstance(error, BaseException):
        found.__cause__ = error
    return found


def damaged(name: str, what: str) -> JournalDamaged:
    """Return the error for missing or changed data in the database `name`."""
    return JournalDamaged(f"This member's database {name} is damaged: {what}. {NEW_MEMBER}")
