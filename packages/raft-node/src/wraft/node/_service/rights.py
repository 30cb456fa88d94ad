"""Identifies the caller on a connection, and checks what it may do.

The rules are in docs/reference/security.md. Anything without a rule is denied.
"""

from collections.abc import Callable
from typing import Any, Final

from msgspec import Struct

from wraft.coordination import Coordination, PermissionDenied
from wraft.coordination.unstable import Access
from wraft.core.errors import UnsupportedVersion
from wraft.core.unstable import ClientPort, RequestId, SessionCommands


class Rights(Struct, frozen=True):
    """What a client may do. By default, it may do nothing.

    A prefix covers all keys, locks and queues whose names begin with it, so "" covers everything.
    """

    read: tuple[str, ...] = ()
    """Prefixes that it may read and watch. With "", it may also read a custom State."""
    write: tuple[str, ...] = ()
    """Prefixes that it may write. It may also read them, since write results reveal their
    content."""
    propose: bool = False
    """Whether it may read a custom State and propose any command to it."""
    admin: bool = False
    """Whether it may view the status, take backups, and manage members and tokens. An admin can
    therefore grant itself any other right."""

    @property
    def is_all(self) -> bool:
        """Whether these are all the rights there are."""
        return "" in self.write and self.propose and self.admin


ALL_RIGHTS: Final = Rights(read=("",), write=("",), propose=True, admin=True)


class Caller(Struct, frozen=True):
    """An authenticated client or CLI command."""

    id: str
    """The id of its token: up to 15 characters, without "/". Empty if it uses the cluster key or
    the control socket."""
    by: str
    """A description of the caller for the log."""
    rights: Rights


def session_name(caller: str, client: str) -> str:
    """Return the session of a client with this `Caller.id`. No other token can use it."""
    return f"{caller}/{client}" if caller else client


class Guard:
    """Checks the rights of one caller against the member's `state`, raising `PermissionDenied`."""

    def __init__(self, caller: Caller, state: Any) -> None:
        self.caller = caller
        self._access = Access(caller.id, caller.rights.read, caller.rights.write)
        self._state = state
        self.check_query = self._access.check_query

    def check_batch(self, port: ClientPort, request: RequestId, batch: SessionCommands) -> None:
        """Check the session and all commands of a batch that a token has sent."""
        if batch.client != port.name or batch.sender or batch.first != request:
            raise PermissionDenied("this token may propose only in its own session")
        if self.caller.rights.is_all:
            return
        if not batch.commands:
            raise PermissionDenied("this token may not propose an empty batch")
        if not isinstance(self._state, Coordination):
            self._require_propose()  # The member itself rejects the commands that it lacks.
            return
        try:
            commands = port.decode_commands(batch)
        except UnsupportedVersion as error:  # A leader of a later version might apply it.
            raise PermissionDenied(f"this member cannot check the command: {error}") from error
        for command in commands:
            self._access.check_command(command)

    def check_command(self, decode: Callable[[], Any]) -> None:
        """Check a command. It is decoded only if necessary, because that can take long."""
        if isinstance(self._state, Coordination):
            self._access.check_command(decode())
        else:
            self._require_propose()

    def check_whole_state(self) -> None:
        """Check that the caller may read all of the state, as any ``@query`` can."""
        if isinstance(self._state, Coordination):
            self._access.check_read("")
        elif "" not in self.caller.rights.read and not self.caller.rights.propose:
            name = type(self._state).__name__
            raise PermissionDenied(f"this token may not read {name}: it needs --read-all")

    def _require_propose(self) -> None:
        if not self.caller.rights.propose:
            name = type(self._state).__name__
            raise PermissionDenied(f"this token may not change {name}: it needs --propose")
