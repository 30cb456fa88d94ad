"""The requests of `wraft propose`, `query` and `state`.

They are apart from `requests.py`, whose results need most of a member's modules, to start quickly.
"""

from __future__ import annotations

from contextlib import suppress
from typing import (
    Any,
    Final,
)

import msgspec

from wraft.core import (
    RaftError,
    ResultLost,
)
from wraft.core.errors import StateFailed
from wraft.core.unstable import (
    CommandDecoder,
    SchemaMismatch,
    may_have_non_finite,
    to_json,
)
from wraft.node._errors import NodeError
from wraft.node._member.request import AnyMember, Request, Seconds
from wraft.node._service.rights import Caller
from wraft.transport.common import JsonDecoder


class Propose(Request[bytes], frozen=True):
    """Replicates a command. Returns what the state's `apply` returned, as JSON."""

    command: bytes
    """JSON that msgspec can convert to the command type of the state."""
    timeout: Seconds

    def authorize(self, caller: Caller) -> None:
        caller.check_propose()

    async def run(self, member: AnyMember, caller: Caller) -> bytes:
        node = member.node
        command = self._decode(member)
        # The State must not mistake a token's command for one of this member's own.
        client = caller.id or None
        (result,) = await node.propose_many([command], timeout=self.timeout, client=client)
        if isinstance(result, RaftError):
            raise result
        try:
            return to_json(result)
        except (TypeError, ValueError) as error:
            raise ResultLost(
                f"the command was applied, but its result cannot be converted to JSON: {error}"
            ) from error

    def _decode(self, member: AnyMember) -> Any:
        try:
            return _decode_json(member.command_type, self.command)
        except msgspec.MsgspecError as error:
            raise NodeError(f"not a valid command of {member.state_reference}: {error}") from error


def _decode_json(kind: Any, data: bytes) -> Any:
    """Like decoding, but a misspelt field is an error at any depth."""
    value = JsonDecoder(kind).decode(data)
    try:
        CommandDecoder[Any](kind).check(JsonDecoder(Any).decode(data))
    except SchemaMismatch as error:
        raise SchemaMismatch(str(error).partition(", which is stored")[0]) from None
    return value


class RunQuery(Request[bytes], frozen=True):
    """Runs a `@query` after a linearizable read. Returns its result as JSON."""

    is_read_only = True

    name: str
    arguments: bytes
    """A JSON object."""
    timeout: Seconds

    def authorize(self, caller: Caller) -> None:
        caller.check_read()

    async def run(self, member: AnyMember, caller: Caller) -> bytes:
        queries = member.client_server.queries
        assert queries is not None  # noqa: S101 - a member with a node has started its server
        if (method := queries.codec.queries.get(self.name)) is None:
            names = ", ".join(queries.codec.queries) or "none"
            raise NodeError(f"{member.state_reference} has no query {self.name}, but: {names}")
        kind = method.call_type
        sent = self.arguments
        try:
            query = queries.limit(self.name, lambda: _decode_json(kind, sent), sent)
        except msgspec.MsgspecError as error:
            raise NodeError(f"these are not the arguments of {self.name}: {error}") from error
        data = await queries.read(query, self.timeout, caller.id)
        return queries.limit(self.name, lambda: to_json(method.decode_result(data)))


class GetState(Request[bytes], frozen=True):
    """Returns the replicated state as JSON."""

    is_read_only = True

    timeout: Seconds
    local: bool = False
    """Read this member's replica, which may be stale. Otherwise the read is linearizable."""

    def authorize(self, caller: Caller) -> None:
        caller.check_read()

    async def run(self, member: AnyMember, caller: Caller) -> bytes:
        node, copy = member.node, None
        if not self.local:  # A callback of `read` would run outside of the caller's `Budget`.
            await node.admin.confirm_leader(timeout=self.timeout)
            while copy is None and not node.host.may_show_state:
                copy = await node.host.confirmed_state(timeout=self.timeout)
        if caller.id and not _is_cheap_as_json(copy().state if copy else node.state):
            raise NodeError(
                f"a token gets only a state that is plain JSON of up to {_MAX_STATE_JSON >> 20} "
                "MiB: use a @query, or run this on the member's machine with --data"
            )
        try:
            return copy().export_json() if copy else node.admin.export_json()
        except StateFailed as error:
            raise NodeError(str(error)) from error


_MAX_STATE_JSON: Final = 64 * 2**20
"""Nothing interrupts encoding it, and a writer can make it 25 times as large as its quota."""


def _is_cheap_as_json(state: object) -> bool:
    """A state that msgspec cannot encode, as with tuples as keys, is converted in Python.

    One with infinite floats is converted too, but fast enough if it is small.
    """
    errors = BufferError, TypeError, ValueError, OverflowError, RecursionError
    for size in _MAX_STATE_JSON >> 6, _MAX_STATE_JSON:
        buffer = bytearray(size)
        with suppress(*errors), memoryview(buffer):  # Now it cannot grow.
            msgspec.json.Encoder().encode_into(state, buffer)
            return size < _MAX_STATE_JSON or not may_have_non_finite(state)
    return False
