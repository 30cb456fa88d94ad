"""Who is at the other end of a connection, and the checks of what that caller may do.

docs/reference/security.md has the rules. What has no rule is refused.
"""

from __future__ import annotations

from typing import Any, Final

from msgspec import Struct

from wraft.coordination import Coordination, PermissionDenied
from wraft.coordination.remote import Access
from wraft.core import UnsupportedVersion
from wraft.core.clients import ClientPort, RequestId, SessionCommands


class Rights(Struct, frozen=True):
    """What a client may do. The default is nothing.

    A prefix stands for all keys, locks and queues whose names begin with it; "" for all.
    """

    read: tuple[str, ...] = ()
    """Prefixes to read and to watch."""
    write: tuple[str, ...] = ()
    """Prefixes to write, and also to read: the results of writes reveal what is there."""
    propose: bool = False
    """Propose any command to a State of your own, and read that State."""
    admin: bool = False
    """See the status, take backups, and change members and tokens. So it can get all rights."""

    @property
    def is_all(self) -> bool:
        """Whether no right is missing."""
        return "" in self.write and self.propose and self.admin


ALL_RIGHTS: Final = Rights(read=("",), write=("",), propose=True, admin=True)


class Caller(Struct, frozen=True):
    """A client or a command that has proved who it is."""

    id: str
    """The id of its token: up to 15 characters, without "/". "" if it has the cluster key, or the
    socket of the data directory."""
    by: str
    """What the log calls it."""
    rights: Rights


def session_name(caller: str, client: str) -> str:
    """Return the session of a client with this `Caller.id`. No other token can name it."""
    return f"{caller}/{client}" if caller else client


class Guard:
    """The checks for one caller with a token. Each raises `PermissionDenied`.

    :param state: that of the member
    """

    def __init__(self, caller: Caller, state: Any) -> None:
        self.caller = caller
        self._access = Access(caller.id, caller.rights.read, caller.rights.write)
        self._state = state
        self.check_query = self._access.check_query

    def check_batch(self, port: ClientPort, request: RequestId, batch: SessionCommands) -> None:
        """Check the session and all commands of a batch. Needless with all rights."""
        if batch.client != port.name or batch.sender or batch.first != request:
            raise PermissionDenied("this token may propose only in its own session")
        try:
            commands = port.decode_commands(batch)
        except UnsupportedVersion as error:  # A leader of a later version might apply it.
            raise PermissionDenied(f"this member cannot check the command: {error}") from error
        if not commands:
            raise PermissionDenied("this token may not propose an empty batch")
        for command in commands:
            self.check_command(command)

    def check_command(self, command: Any) -> None:
        """Check a command of the state."""
        if isinstance(self._state, Coordination):
            self._access.check_command(command)
        else:
            self._require_propose()

    def check_whole_state(self) -> None:
        """Check that the caller may read all of the state."""
        if isinstance(self._state, Coordination):
            self._access.check_read("")
        else:
            self._require_propose()

    def _require_propose(self) -> None:
        if not self.caller.rights.propose:
            name = type(self._state).__name__
            raise PermissionDenied(f"this token may not use the state {name}: it needs --propose")
