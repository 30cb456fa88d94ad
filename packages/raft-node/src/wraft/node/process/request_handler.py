"""Carries out the requests of commands on a running member."""

from __future__ import annotations

import asyncio
import logging
import os
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, Final

import msgspec

from wraft.core import OperationRefused, OutcomeUnknown, RaftError, Stopped
from wraft.core.observability.fault_tolerance import describe_fault_tolerance
from wraft.node.data_directory import JOURNAL
from wraft.node.errors import NodeError
from wraft.node.member.member import Member
from wraft.node.member.network import for_operator, probe_addresses
from wraft.node.service.requests import (
    ChangeMembers,
    CreateToken,
    GetState,
    GetStatus,
    Init,
    Keep,
    ListTokens,
    ProbeAddresses,
    Propose,
    Report,
    Request,
    RevokeToken,
    TakeSnapshot,
    Transfer,
)
from wraft.transport.common.decoding import JsonDecoder
from wraft.transport.keeper import OtherCopy

_POLL_INTERVAL: Final = 0.01

_log = logging.getLogger("wraft.node")
_encode = msgspec.json.Encoder().encode


class RequestHandler:
    """Handles requests with the node of a running member.

    :param directory: the member's data directory
    """

    def __init__(self, member: Member[Any, Any], directory: Path) -> None:
        self._member = member
        self._directory = directory
        self._started = time.monotonic()

    async def handle(self, request: Request, by: str) -> Any:  # noqa: PLR0911  one case each
        """Carry out a request. Returns its result, or raises why it failed."""
        name = type(request).__name__
        fields = {"event": "RequestReceived", "request": name, "by": by}
        _log.debug("request: %s", name, extra={"fields": fields})
        match request:
            case Init(timeout, alone):
                return await self._member.init(alone=alone, by=by, timeout=timeout)
            case GetStatus():
                return self._report()
            case ProbeAddresses():
                status = self._member.node.status()
                members = {*status.voters, *status.learners}
                if members:
                    members |= {status.node_id, *status.connected}
                return await probe_addresses(self._member.transport, members)
            case Propose(command, timeout, client):
                return await self._propose(self._decode_command(command), timeout, client)
            case GetState(timeout, local):
                return await self._read(_state_json, timeout, local=local)
            case ChangeMembers():
                return await self._change_members(request, by)
            case Keep():
                return await self._keep(request, by)
            case Transfer(timeout, to):
                return await self._member.node.admin.transfer_leadership(to, by=by, timeout=timeout)
            case TakeSnapshot(timeout):
                return await self._take_snapshot(timeout)
            case CreateToken() | ListTokens() | RevokeToken():
                return await self._member.tokens.handle(request, by)

    def _report(self) -> Report:
        member = self._member
        status = member.node.status()
        transport = member.introducer_transport
        introducers = () if transport is None else tuple(map(for_operator, transport.introducers))
        best = None if transport is None else str(transport.introducer_state)
        problem = next((one.problem for one in introducers if one.state == best), None)
        journal_files = self._directory.glob(f"{JOURNAL}*")
        return Report(
            status=status,
            safety=describe_fault_tolerance(status).sentence,
            cluster_name=member.cluster_name,
            state=member.state_reference,
            pid=os.getpid(),
            uptime=time.monotonic() - self._started,
            introducer=best,
            introducer_problem=problem,
            introducers=introducers,
            keepers=member.keeper_transport.keepers if member.keeper_transport else (),
            links=member.peer_stats(),
            storage_bytes=sum(file.stat().st_size for file in journal_files if file.is_file()),
        )

    async def _propose(self, command: Any, seconds: float, client: str | None) -> Any:
        node = self._member.node
        (result,) = await node.propose_many([command], timeout=seconds, client=client)
        if isinstance(result, RaftError):
            raise result
        try:
            return _encode(result)
        except (TypeError, ValueError) as error:
            raise OutcomeUnknown(
                f"the command was applied, but its result cannot be converted to JSON: {error}"
            ) from error

    def _decode_command(self, data: bytes) -> Any:
        try:
            return JsonDecoder(self._member.command_type).decode(data)
        except msgspec.MsgspecError as error:
            raise NodeError(f"not a command of {self._member.state_reference}: {error}") from error

    async def _read(self, query: Callable[[Any], Any], seconds: float, *, local: bool) -> Any:
        node = self._member.node
        if local:
            return query(node.state)
        return await node.read(query, timeout=seconds)

    async def _change_members(self, request: ChangeMembers, by: str) -> int:
        status = self._member.node.status()
        if unknown := set(request.remove) - {*status.voters, *status.learners, *status.tombstones}:
            raise OperationRefused(
                f"there is no member {', '.join(sorted(unknown))}: `wraft members list` shows all"
            )
        return await self._member.node.admin.change_members(
            **msgspec.structs.asdict(request), by=by
        )

    async def _keep(self, request: Keep, by: str) -> tuple[str, ...]:
        node, transport = self._member.node, self._member.keeper_transport
        if transport is None:
            raise NodeError("this member knows no keeper: run it with --keeper URL")
        voting, known = len(node.status().keepers), len(transport.keepers)
        if known < voting and not (request.off or request.replace):
            raise OperationRefused(
                f"{voting} keepers vote, but this member knows {known}: give it the address of "
                "each, with --keeper. To go on with fewer keepers, give --replace"
            )
        try:
            async with asyncio.timeout(request.timeout):
                if request.off:
                    await transport.stop_keeping(node.admin, by=by, timeout=request.timeout / 2)
                else:
                    await transport.keep(node.admin, replace=request.replace, by=by)
        except OtherCopy as error:
            raise OperationRefused(f"{error} --replace does that.") from error
        except TimeoutError:
            raise OutcomeUnknown(
                f"it was not done within {request.timeout:g} s: `wraft status` shows who votes"
            ) from None
        return node.status().voters

    async def _take_snapshot(self, seconds: float) -> int:
        node = self._member.node
        wanted = node.status().applied_index
        node.admin.take_snapshot()
        try:
            async with asyncio.timeout(seconds):
                while (status := node.status()).durable_snapshot_index < wanted:
                    if status.problem is not None:
                        raise Stopped(status.problem)
                    await asyncio.sleep(_POLL_INTERVAL)
        except TimeoutError:
            raise NodeError(
                f"no snapshot was stored within {seconds:g} s: see the member's log"
            ) from None
        return status.durable_snapshot_index


def _state_json(state: Any) -> bytes:
    """Convert the state to JSON during the read, before the next command changes it."""
    try:
        return _encode(state)
    except (TypeError, ValueError) as error:
        raise NodeError(
            f"a state of {type(state).__name__} cannot be converted to JSON: {error}"
        ) from error
