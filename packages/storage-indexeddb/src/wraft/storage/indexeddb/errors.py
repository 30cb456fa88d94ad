"""All errors of the package.

    IndexedDbError
    |-- StorageUnavailable   the browser has no durable IndexedDB for this page
    |-- WrongJournal         the database is not the expected one
    |   |-- UnknownFormat    another version of this package wrote it
    |   `-- WrongMember      it belongs to another app, session or member
    |-- StorageDamaged       data is missing or changed
    |-- StorageInUse         another tab does not close a database that is to be removed
    |-- SeveralMembers       the browser stores several members of one session
    |-- StorageFull          the quota is used up
    |-- StorageRefused       the browser refused access for another reason
    |-- StorageAltered       the database was removed, or another window wrote to it
    |-- StorageClosed        the storage is not loaded yet, or closed
    `-- InvalidName          an app, session or member name that cannot be used (a ValueError)

No error changes data that was stored before. Each message is for the user of the page: what
happened, what is intact, and what to do.
"""


class IndexedDbError(Exception):
    """Base of all errors of this package."""


class StorageUnavailable(IndexedDbError):
    """The browser has no IndexedDB for this page, or none with strict durability."""


class WrongJournal(IndexedDbError):
    """The database is not the expected one."""


class UnknownFormat(WrongJournal):
    """Another version of this package wrote the database."""


class WrongMember(WrongJournal):
    """The database belongs to another app, session or member."""


class StorageDamaged(IndexedDbError):
    """Data in the database is missing or changed."""


class StorageInUse(IndexedDbError):
    """Another tab does not close a database that is to be removed."""


class SeveralMembers(IndexedDbError):
    """The browser stores several members of one session, where there can be one."""


class StorageFull(IndexedDbError):
    """The quota of this site is used up."""


class StorageRefused(IndexedDbError):
    """The browser refused access, but the quota is not used up."""


class StorageAltered(IndexedDbError):
    """The database was removed, or another window wrote to it, while it was open."""


class StorageClosed(IndexedDbError):
    """The storage is not loaded yet, or closed."""


class InvalidName(IndexedDbError, ValueError):
    """The name of an app, a session or a member cannot be used."""
