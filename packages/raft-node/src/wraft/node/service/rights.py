"""Who is at the other end of a link, and what that one may do."""

from __future__ import annotations

from typing import Final

from msgspec import Struct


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
    """See the status, and change members and tokens. So it can give itself all other rights."""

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
