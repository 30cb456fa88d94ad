"""Identifies the caller on a connection, and checks what it may do.

The rules are in docs/reference/security.md. Anything without a rule is denied.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

from msgspec import Struct

from wraft.core.unstable import Count, SessionCommands
from wraft.node._errors import PermissionDenied

if TYPE_CHECKING:  # Clients import this module, too.
    from wraft.core.unstable import ClientPort


class Rights(Struct, frozen=True):
    """What a client may do. By default, it may do nothing."""

    read: bool = False
    """Whether it may read the whole State, and run and watch any query."""
    propose: bool = False
    """Whether it may propose any command. It may then also read, since results reveal the State."""
    admin: bool = False
    """Whether it may view the status, take backups, and manage members and tokens. An admin can
    therefore grant itself any other right."""


ALL_RIGHTS: Final = Rights(read=True, propose=True, admin=True)


class Caller(Struct, frozen=True):
    """An authenticated client or CLI command. Its checks raise `PermissionDenied`."""

    id: str
    """The id of its token: up to 15 characters, without "/". Empty if it uses the cluster key or
    the control socket."""
    by: str
    """A description of the caller for the log."""
    rights: Rights

    @property
    def may_read(self) -> bool:
        return self.rights.read or self.rights.propose

    def check_read(self) -> None:
        if not self.may_read:
            raise PermissionDenied("this token may not read the State: it needs --read")

    def check_propose(self) -> None:
        if not self.rights.propose:
            raise PermissionDenied("this token may not change the State: it needs --propose")

    def check_batch(self, port: ClientPort, request: Count, batch: SessionCommands) -> None:
        """Check a batch that a token has sent."""
        if batch.client != port.name or batch.sender or batch.is_owner or batch.first != request:
            raise PermissionDenied("this token may propose only in its own session")
        if not batch.commands:
            raise PermissionDenied("this token may not propose an empty batch")
        self.check_propose()


def session_name(caller: str, client: str) -> str:
    """Return the session of a client with this `Caller.id`. No other token can use it."""
    return f"{caller}/{client}" if caller else client
