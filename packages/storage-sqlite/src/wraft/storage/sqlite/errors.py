"""All errors of the package.

    SqliteStorageError
    |-- StorageInUse         another storage has the file open
    |-- WrongJournal         the file is not the expected journal
    |   |-- NotAJournal      it is no journal of this package
    |   |-- UnknownFormat    another version of this package wrote it
    |   |-- WrongSession     it belongs to another session
    |   `-- WrongMember      it belongs to another member
    |-- StorageDamaged       data is missing or changed
    |-- StorageFull          the disk is full
    |-- StorageRefused       the system refused access for another reason
    |-- StorageAltered       the file was removed or replaced while it was open
    |-- StorageClosed        the storage is not loaded yet, or closed
    `-- InvalidName          a session or member name that cannot be used (a ValueError)

No error changes data that was stored before. Each message is for the operator: what happened, what
is intact, and what to do.
"""


class SqliteStorageError(Exception):
    """Base of all errors of this package."""


class StorageInUse(SqliteStorageError):
    """Another storage has the file open, in this process or another one."""


class WrongJournal(SqliteStorageError):
    """The file is not the expected journal."""


class NotAJournal(WrongJournal):
    """The file is no journal of this package."""


class UnknownFormat(WrongJournal):
    """Another version of this package wrote the file."""


class WrongSession(WrongJournal):
    """The journal belongs to another session."""


class WrongMember(WrongJournal):
    """The journal belongs to another member."""


class StorageDamaged(SqliteStorageError):
    """Data in the file is missing or changed."""


class StorageFull(SqliteStorageError):
    """The disk is full."""


class StorageRefused(SqliteStorageError):
    """The system refused access to the file, but the disk is not full."""


class StorageAltered(SqliteStorageError):
    """The file was removed or replaced while it was open."""


class StorageClosed(SqliteStorageError):
    """The storage is not loaded yet, or closed."""


class InvalidName(SqliteStorageError, ValueError):
    """The name of a session or a member cannot be used."""
