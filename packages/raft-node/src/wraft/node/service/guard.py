"""Checks what a client sends against its rights, before the member does anything with it.

docs/reference/security.md has the rules. What has no rule is refused.
"""

from __future__ import annotations

from typing import Any

import msgspec

from wraft.coordination import Coordination, PermissionDenied
from wraft.coordination.remote import Access
from wraft.core import UnsupportedVersion
from wraft.core.clients import ClientPort, RequestId, SessionCommands
from wraft.core.state_machine.introspection import types_of_apply
from wraft.node.service.requests import (
    FOR_ADMINS,
    CreateToken,
    GetState,
    Init,
    Propose,
    Request,
)
from wraft.node.service.rights import Caller, session_name
from wraft.transport.common.decoding import JsonDecoder


class Guard:
    """The checks for one caller with a token. Each raises `PermissionDenied`.

    :param state: that of the member
    """

    def __init__(self, caller: Caller, state: Any) -> None:
        self._id = caller.id
        self._rights = rights = caller.rights
        self._access = Access(caller.id, rights.read, rights.write)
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
            self._check_command(command)

    def admit_request(self, request: Request) -> Request:
        """Check the request of a command, and return what to carry out."""
        name = type(request).__name__
        if isinstance(request, FOR_ADMINS):
            if not self._rights.admin:
                raise PermissionDenied(f"this token may not ask for {name}: it needs --admin")
            if isinstance(request, CreateToken):
                return msgspec.structs.replace(request, creator=self._id)
        elif isinstance(request, Propose):
            if not self._rights.is_all:
                self._check_command(self._decode(request.command))
            # The State must not take it for a command of this member.
            return msgspec.structs.replace(request, client=session_name(self._id, ""))
        elif isinstance(request, GetState):
            if isinstance(self._state, Coordination):
                self._access.check_read("")
            else:
                self._require_propose()
        elif isinstance(request, Init):
            raise PermissionDenied(f"no token allows {name}: give --key-file or --data")
        else:
            raise PermissionDenied(f"{name} has no rule, so no token allows it")
        return request

    def _decode(self, command: bytes) -> Any:
        """Decode it as the handler of requests will."""
        try:
            return JsonDecoder(types_of_apply(self._state)[0]).decode(command)
        except msgspec.MsgspecError as error:
            raise ValueError(f"not a command of {type(self._state).__name__}: {error}") from error

    def _check_command(self, command: Any) -> None:
        if isinstance(self._state, Coordination):
            self._access.check_command(command)
        else:
            self._require_propose()

    def _require_propose(self) -> None:
        if not self._rights.propose:
            name = type(self._state).__name__
            raise PermissionDenied(f"this token may not use the state {name}: it needs --propose")
