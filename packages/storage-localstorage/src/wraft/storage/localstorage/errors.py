"""All errors of the package.

    LocalStorageError
    |-- StorageUnavailable   the browser has no localStorage for this page
    |-- LocksUnavailable     the browser has no Web Locks for this page
    |-- MemberInUse          another tab runs this member
    |-- SeveralMembers       the browser stores several members of one session
    |-- StorageDamaged       data is missing or changed
    |-- StorageFull          the quota is used up
    |-- StorageRefused       the browser refused access for another reason
    |-- StorageAltered       the journal was removed, or another window opened it
    |-- StorageClosed        the storage is not loaded yet, or closed
    `-- InvalidName          an app, session or member name that cannot be used (a ValueError)

No error changes data that was stored before. Each message is for the user of the page: what
happened, what is intact, and what to do.
"""


class LocalStorageError(Exception):
    """Base of all errors of this package."""


class StorageUnavailable(LocalStorageError):
    """The browser has no localStorage for this page."""


class LocksUnavailable(LocalStorageError):
    """The browser has no Web Locks for this page."""


class MemberInUse(LocalStorageError):
    """Another tab of this browser runs this member."""


class SeveralMembers(LocalStorageError):
    """The browser stores several members of one session, where there can be one."""


class StorageDamaged(LocalStorageError):
    """Data of the journal is missing or changed."""


class StorageFull(LocalStorageError):
    """The quota of this site is used up."""


class StorageRefused(LocalStorageError):
    """The browser refused access, but the quota is not used up."""


class StorageAltered(LocalStorageError):
    """The journal was removed, or another window opened it, while it was open here."""


class StorageClosed(LocalStorageError):
    """The storage is not loaded yet, or closed."""


class InvalidName(LocalStorageError, ValueError):
    """The name of an app, a session or a member cannot be used."""
