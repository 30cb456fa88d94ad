"""Unstable: what WRaft's other packages need from this one. It may change in any release.

Building blocks for forwarding the calls of a `MemberConnection` to a remote member.

Commands and queries are msgspec Structs. The member decodes them as `Command` and `AnyQuery`, and
passes them to a `NodeConnection`.

`Access` checks them for a client with limited rights, and denies anything that has no rule. The
rules are stateless, so clients can apply them too and all members agree. Only lease ownership
depends on the state: see `AsCaller`.
"""

from collections.abc import Callable
from operator import attrgetter
from typing import Any, Final, cast

from wraft.coordination._client.connection import NodeConnection
from wraft.coordination._errors import PermissionDenied
from wraft.coordination._state import commands, queries
from wraft.coordination._state.commands import AsCaller, Command, Grant, Transaction, leases_of
from wraft.coordination._state.coordination import Coordination
from wraft.coordination._state.queries import AnyQuery, GetEntries, GetEntry, GetRevision, Query

# Each type's key, prefix, lock or queue. If a prefix is allowed, so is every name that begins with
# it, so one rule covers both names and prefixes.

_WRITES: Final[dict[type, Callable[[Any], str]]] = {
    commands.Put: attrgetter("key"),
    commands.Delete: attrgetter("key"),
    commands.DeletePrefix: attrgetter("prefix"),
    commands.Add: attrgetter("key"),
    commands.Acquire: attrgetter("name"),
    commands.Release: attrgetter("name"),
    commands.Push: attrgetter("queue"),
    commands.Take: attrgetter("queue"),
    commands.Finish: attrgetter("queue"),
}
_READS: Final[dict[type, Callable[[Any], str]]] = {
    commands.Check: attrgetter("key"),
    commands.Holds: attrgetter("lock"),
    queries.GetEntry: attrgetter("key"),
    queries.GetEntries: attrgetter("prefix"),
    queries.GetChanges: attrgetter("prefix"),
    queries.GetHolders: attrgetter("name"),
    queries.GetToken: attrgetter("name"),
    queries.GetItem: attrgetter("queue"),
}
_OF_LEASES: Final = (Grant, commands.Renew, commands.Revoke)


class Access:
    """The rights of one caller. Each `check` raises `PermissionDenied` if they do not suffice.

    :param caller: the id that owns its leases
    :param read: the prefixes that it may read
    :param write: the prefixes that it may both read and write
    """

    def __init__(self, caller: str, read: tuple[str, ...], write: tuple[str, ...]) -> None:
        self._caller = caller
        self._read = read + write
        self._write = write

    def prepare(self, command: Command) -> Command:
        """Check a command in the client, and return the command to propose for it."""
        self._check_names(command)  # This denies `Expire` and `AsCaller`.
        if _needs_caller(command):
            return AsCaller(self._caller, cast("commands.ClientCommand", command))
        return command

    def check_command(self, command: Command) -> None:
        """Check a command in the form in which it would enter the log."""
        if isinstance(command, AsCaller):
            if command.caller != self._caller:
                raise PermissionDenied("this token may not act for another one")
            command = command.command
        elif _needs_caller(command):
            raise PermissionDenied("this token may use only its own leases")
        self._check_names(command)

    def _check_names(self, command: Command) -> None:
        if type(command) in _WRITES:
            self._check_name(command)
            return
        if isinstance(command, Transaction):
            for operation in command.operations:
                self._check_name(operation)
        elif type(command) not in _OF_LEASES:
            raise _no_rule(command)
        if not self._write:  # Even a transaction of conditions creates a revision.
            raise PermissionDenied("this token may not write anything: it needs --write")

    def check_query(self, query: object) -> None:
        """Check a query."""
        if type(query) is not queries.GetRevision:
            self._check_name(query)
        elif not self._read:
            raise PermissionDenied("this token may not read anything: it needs --read")

    def check_read(self, name: str) -> None:
        """Check the right to read everything that begins with this name."""
        if not name.startswith(self._read):
            raise PermissionDenied(f"this token may not read {name[:100]!r}: it needs --read")

    def _check_name(self, asked: object) -> None:
        if (name_of := _WRITES.get(type(asked))) is not None:
            if not (name := name_of(asked)).startswith(self._write):
                raise PermissionDenied(f"this token may not write {name[:100]!r}: it needs --write")
        elif (name_of := _READS.get(type(asked))) is not None:
            self.check_read(name_of(asked))
        else:
            raise _no_rule(asked)


def with_owner(caller: str, command: Command) -> Command:
    """Wrap a `Grant` from a caller with all rights, so that its leases end with its token too."""
    return AsCaller(caller, command) if caller and isinstance(command, Grant) else command


def expire_leases(state: Coordination, has_ended: Callable[[str], bool]) -> list[Command]:
    """Return commands that end the leases of these callers, unless they are renewed first."""
    leases = state.leases.by_number.items()
    ended = set(filter(has_ended, {lease.caller for _, lease in leases} - {""}))
    return [commands.Expire(n, lease.renewals) for n, lease in leases if lease.caller in ended]


def _needs_caller(command: object) -> bool:
    return isinstance(command, Grant) or bool(leases_of(command))


def _no_rule(asked: object) -> PermissionDenied:
    return PermissionDenied(f"{type(asked).__name__} needs a token with all rights")
