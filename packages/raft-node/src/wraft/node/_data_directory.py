"""A member's data directory, which only one process can open at a time.

It contains `member.json` (the identity), the journal, the control socket, `applying` (see
`stuck_entry`), `lock` and, with TCP, `addresses.json`. The member's process holds an exclusive lock
on `lock`, which the operating system releases when the process exits, even after SIGKILL or if
forked children are still running.

`_releases` has the State's code as the cluster used it, for `wraft release --from`. A member never
runs it.

A state that differed from the cluster's is backed up to `corrupt-first.backup` the first time, and
to `corrupt-latest.backup` after that.
"""

from __future__ import annotations

import hashlib
import os
import re
import socket
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, BinaryIO, Final, Self

import msgspec

from wraft.core import MsgpackDecoder, NodeId
from wraft.core.unstable import read_text
from wraft.node._errors import DataDirectoryInUse, DataDirectoryRefused, NodeError
from wraft.transport.common import JsonDecoder

if TYPE_CHECKING:
    from filelock import BaseFileLock

FORMAT: Final = 1
JOURNAL: Final = "journal.sqlite"
SOCKET: Final = "control.sock"
ADDRESSES: Final = "addresses.json"
DRAFTS: Final = ".wraft-dev"
"""Where `wraft dev` keeps the data directories of its members, in a folder for each State."""
APPLYING: Final = "applying"
FIRST_CORRUPT: Final = "corrupt-first.backup"
LATEST_CORRUPT: Final = "corrupt-latest.backup"

_IDENTITY: Final = "member.json"
_BACKUP_HEADER: Final = b"wraft backup 1\n"


class BackupFile(msgspec.Struct, frozen=True):
    """A backup. Its file has a header, the SHA-256 of the rest, and these fields in MessagePack."""

    cluster: str
    created: str
    """The member's time, like "2026-12-28 01:30:00 UTC"."""
    state: str
    """The class of the state, "module:Class"."""
    data: bytes

    @classmethod
    def create(cls, cluster: str, state: str, data: bytes) -> Self:
        """Return a backup with the current time."""
        return cls(cluster, time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime()), state, data)

    @classmethod
    def read(cls, path: Path) -> Self:
        """Read a backup file.

        :raises NodeError: the file is unreadable, damaged, or not a backup
        """
        try:
            with path.open("rb") as file:
                if file.read(len(_BACKUP_HEADER)) != _BACKUP_HEADER:
                    raise NodeError(f"{path} is not a file from this version of `wraft backup`")
                digest, body = file.read(hashlib.sha256().digest_size), file.read()
        except OSError as error:
            raise NodeError(f"{path} cannot be read: {error.strerror}") from error
        if hashlib.sha256(body).digest() != digest:
            raise NodeError(
                f"{path} is truncated or damaged: use another copy, or an earlier backup"
            )
        return MsgpackDecoder(cls).decode(body)

    def write(self, file: BinaryIO) -> None:
        """Write the whole file."""
        body = msgspec.msgpack.encode(self)
        file.writelines((_BACKUP_HEADER, hashlib.sha256(body).digest(), body))


class MemberFile(msgspec.Struct, frozen=True, kw_only=True):
    """The member that a data directory belongs to."""

    format: int = FORMAT
    node_id: NodeId
    cluster_name: str = msgspec.field(name="session")
    """Derived from the member's first cluster key. It stays the same when the key is rotated."""
    key_names: tuple[str, ...] = ()
    """The names of the cluster keys that it last ran with. If empty, any key is accepted."""
    state: str
    """The class of the state, "module:Class"."""
    replaced: bool = False
    """The member's data is being set aside."""


class DataDirectory:
    """A data directory that this process has locked. Create it with `open`."""

    def __init__(self, path: Path, lock: BaseFileLock) -> None:
        self.path = path
        self.identity = read_identity(path)
        self._lock = lock

    @classmethod
    def open(cls, path: Path, *, create: bool) -> Self:
        """Lock the directory for this process until `close`.

        :param create: create the directory if it does not exist
        :raises DataDirectoryInUse: another process has locked it
        :raises DataDirectoryRefused: it cannot be used
        """
        # Imported late, because clients need only the socket path and should start quickly.
        from filelock import FileLock, Timeout  # noqa: PLC0415

        try:
            if create:
                path.mkdir(mode=0o700, parents=True, exist_ok=True)
            path.stat()  # `FileLock` would create it
            lock = FileLock(path / "lock", mode=0o600, thread_local=False, on_acquired=_write_pid)
            lock.acquire(blocking=False)
        except Timeout as error:
            process = "another process"
            with suppress(OSError, ValueError):  # On Windows, a locked file cannot be read.
                process = f"process {int((path / 'lock').read_bytes())}"
            raise DataDirectoryInUse(
                f"{process} is running the member in {path}: stop it first, or use another "
                "directory"
            ) from error
        except OSError as error:
            raise DataDirectoryRefused(f"{path} cannot be used: {error.strerror}") from error
        try:
            directory = cls(path, lock)
            if directory.identity is not None and directory.identity.replaced:
                directory.set_aside(directory.identity)  # An earlier attempt was interrupted.
        except BaseException:
            lock.release()
            raise
        return directory

    @property
    def journal(self) -> Path:
        """The path of the journal. The file may not exist yet."""
        return self.path / JOURNAL

    def match_identity(self, new: MemberFile) -> MemberFile:
        """Return the stored identity with the keys of `new`, or `new` if the directory is empty.

        A member without a journal also counts as new, because it must not vote again under an id
        whose votes and entries are lost.

        :raises DataDirectoryRefused: the member last ran with none of the keys of `new`
        """
        stored = self.identity
        if stored is None:
            return new
        if stored.key_names and set(stored.key_names).isdisjoint(new.key_names):
            raise DataDirectoryRefused(
                f"{self.path} belongs to a member of another cluster, or last ran with another "
                "key: use the cluster's current key, or another directory. If this member was "
                "offline while the key was rotated, start it once with both keys in its key file"
            )
        if not self.journal.exists():
            return new
        return msgspec.structs.replace(stored, key_names=new.key_names)

    def save_identity(self, identity: MemberFile) -> None:
        """Store the identity, if it changed. Call this before you create the journal.

        :raises DataDirectoryRefused: the file cannot be written
        """
        if self.identity != identity:
            _write_json(self.path / _IDENTITY, identity)
            self.identity = identity

    def set_aside(self, identity: MemberFile) -> Path:
        """Move the member's identity and journal into a new subdirectory, and return its path.

        This frees the directory for a new member. The journal must be closed. If this is
        interrupted, the next `open` finishes it.

        :raises DataDirectoryRefused: a file cannot be written or moved
        """
        number = 1
        while (self.path / f"replaced-{number}" / JOURNAL).exists():
            number += 1
        target = self.path / f"replaced-{number}"
        identity = msgspec.structs.replace(identity, replaced=False)
        self.save_identity(msgspec.structs.replace(identity, replaced=True))
        try:
            if self.journal.exists():
                target.mkdir(mode=0o700, exist_ok=True)
                _write_json(target / _IDENTITY, identity)
                # Move the main journal file last, so that a retry picks the same target.
                for file in sorted(self.path.glob(f"{JOURNAL}*"), reverse=True):
                    file.rename(target / file.name)
            (self.path / APPLYING).unlink(missing_ok=True)
            (self.path / _IDENTITY).unlink()
        except OSError as error:
            raise DataDirectoryRefused(
                f"the data in {self.path} cannot be moved to {target}: {error.strerror}"
            ) from error
        self.identity = None
        return target

    def keep_files(self, folder: str, files: Mapping[str, str]) -> None:
        """Write the texts that a subdirectory does not have yet, in order.

        :raises OSError: a file cannot be written
        """
        for name, text in files.items():
            if not (path := self.path / folder / name).exists():
                path.parent.mkdir(parents=True, exist_ok=True)
                with write_file(path, OSError, replace=True) as file:
                    file.write(text.encode())

    def keep_corrupt(self, backup: BackupFile) -> None:
        """Store a state that is about to be replaced. The first one is never overwritten.

        :raises DataDirectoryRefused: the file cannot be written
        """
        name = LATEST_CORRUPT if (self.path / FIRST_CORRUPT).exists() else FIRST_CORRUPT
        with write_file(self.path / name, DataDirectoryRefused, replace=True) as file:
            backup.write(file)

    def close(self) -> None:
        """Release the lock. Idempotent."""
        self._lock.release()


def _write_pid(file: int) -> None:
    os.ftruncate(file, 0)
    os.write(file, str(os.getpid()).encode())


def read_identity(path: Path) -> MemberFile | None:
    """Return the identity of the member in this directory, or None if there is no member.

    :raises DataDirectoryRefused: the identity is damaged, has another format, or is missing
        although a journal exists
    """
    file = path / _IDENTITY
    try:
        identity = JsonDecoder(MemberFile).decode(read_text(file, DataDirectoryRefused))
    except FileNotFoundError:
        if (path / JOURNAL).exists():
            raise DataDirectoryRefused(
                f"{path} has a journal but no {_IDENTITY}. If `wraft restore` was interrupted, "
                "delete the directory and restore again. If you copied it, copy all of its files"
            ) from None
        return None
    except OSError as error:
        raise DataDirectoryRefused(f"{file} cannot be read: {error.strerror}") from error
    except msgspec.MsgspecError as error:
        raise DataDirectoryRefused(f"{file} is damaged: {error}") from error
    if identity.format != FORMAT:
        raise DataDirectoryRefused(
            f"{file} has format {identity.format}, and this program reads {FORMAT}: update it"
        )
    return identity


def _write_json(path: Path, content: object) -> None:
    with write_file(path, DataDirectoryRefused, replace=True) as file:
        file.write(msgspec.json.encode(content) + b"\n")


@contextmanager
def write_file(
    path: Path, failure: type[Exception], *, replace: bool = False
) -> Iterator[BinaryIO]:
    """Write a private file atomically and durably, or raise `failure`."""
    # Not at the top, so that clients start without SQLite.
    from wraft.storage.sqlite.integrity import sync_directory  # noqa: PLC0415

    draft = path.parent / f".wraft-{os.urandom(8).hex()}"
    try:
        if not replace and os.path.lexists(path):
            raise failure(f"{path} already exists and will not be overwritten: use another name")
        with open(draft, "xb", opener=partial(os.open, mode=0o600)) as file:
            yield file
            file.flush()
            os.fsync(file.fileno())
        if not replace:  # Claim the name. A hard link would too, but USB sticks have none.
            path.touch(0o600, exist_ok=False)
        draft.replace(path)
        sync_directory(path.parent)
    except OSError as error:
        raise failure(f"{path} cannot be written: {error.strerror}") from error
    finally:
        with suppress(OSError):
            draft.unlink()


_HOST_LENGTH: Final = 24


def default_name(data_directory: Path) -> str:
    """Derive a name such as "db1-3fa2" from the host name and the path of the data directory.

    Members on the same machine get different names. Running the same command on an empty disk
    produces the same name again, so the new member replaces the old one in the cluster.
    """
    host = re.sub("[^a-z0-9]+", "-", socket.gethostname().partition(".")[0].lower())
    path = os.path.abspath(data_directory)  # noqa: PTH100  `resolve` depends on what exists
    digest = hashlib.sha256(os.fsencode(path)).hexdigest()
    return f"{host.strip('-')[:_HOST_LENGTH] or 'member'}-{digest[:4]}"


def journal_bytes(directory: Path) -> int:
    """Return the size of the journal's files."""
    return sum(file.stat().st_size for file in directory.glob(f"{JOURNAL}*") if file.is_file())
