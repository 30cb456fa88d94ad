"""The requests that `wraft` subcommands send to a running member.

Each request is a class that defines its fields, authorization, handler and result type.
"""

from __future__ import annotations

import asyncio
import logging
import os
import time
from functools import reduce
from operator import or_
from typing import (
    Any,
    Final,
)

import msgspec

from wraft.core import (
    MsgpackDecoder,
    NodeId,
    OperationRefused,
    OutcomeUnknown,
    Status,
    Stopped,
)
from wraft.core.errors import StateFailed
from wraft.core.unstable import (
    Count,
    describe_fault_tolerance,
    printable,
)
from wraft.node._data_directory import BackupFile, journal_bytes
from wraft.node._errors import ExitCode, NodeError, RequestFailed
from wraft.node._member.network import for_operator
from wraft.node._member.request import AnyMember, Request, Seconds
from wraft.node._member.state_requests import GetState, Propose, RunQuery
from wraft.node._service.rights import Caller, Rights
from wraft.node._service.tokens import TokenInfo
from wraft.transport.common import PeerStats
from wraft.transport.keeper import KeeperInfo, OtherCopy
from wraft.transport.webrtc import IntroducerStatus

__all__ = [
    "AnyMember",
    "AnyRequest",
    "ChangeMembers",
    "CreateToken",
    "GetState",
    "GetStatus",
    "Init",
    "Keep",
    "ListTokens",
    "Propose",
    "Report",
    "Request",
    "RevokeToken",
    "RunQuery",
    "SetTimeBack",
    "TakeBackup",
    "TakeSnapshot",
    "Transfer",
    "decode_request",
    "handle_request",
]

_POLL_INTERVAL: Final = 0.01

_log = logging.getLogger("wraft.node")


# --- diagnosis ------------------------------------------------------------------------------------


class Report(msgspec.Struct, frozen=True, kw_only=True):
    """The status of a member and its process, for `wraft status`."""

    status: Status
    safety: str
    """The fault tolerance of the cluster, as a message for operators."""
    state: str
    """The class of the state, "module:Class"."""
    pid: Count
    uptime: float
    """Seconds since the process started the member."""
    connections: dict[NodeId, PeerStats]
    storage_bytes: Count
    introducers: tuple[IntroducerStatus, ...] = ()
    keepers: tuple[KeeperInfo, ...] = ()
    log_time_ahead: float = 0.0
    """Seconds by which `Context.now` is ahead of the member's wall clock."""


class GetStatus(Request[Report], frozen=True):
    """Returns the member's status."""

    for_admins = for_programs = is_read_only = True

    async def run(self, member: AnyMember, _caller: Caller) -> Report:
        status = member.node.status()
        webrtc = member.introducer_transport
        keeper = member.keeper_transport
        return Report(
            status=status,
            safety=describe_fault_tolerance(status).message,
            state=member.state_reference,
            pid=os.getpid(),
            uptime=time.monotonic() - member.started,
            introducers=tuple(map(for_operator, webrtc.introducers)) if webrtc else (),
            keepers=keeper.keepers if keeper else (),
            log_time_ahead=max(member.node.now() - member.node.host.wall_clock(), 0.0),
            connections=member.peer_stats(),
            storage_bytes=journal_bytes(member.data_directory) if member.data_directory else 0,
        )


# --- the cluster ----------------------------------------------------------------------------------


class Init(Request[str], frozen=True):
    """Calls `Member.init`. Returns the id of the new cluster."""

    for_programs = True

    timeout: Seconds
    alone: bool = False

    async def run(self, member: AnyMember, caller: Caller) -> str:
        return await member.init(alone=self.alone, by=caller.by, timeout=self.timeout)


class ChangeMembers(Request[int], frozen=True):
    """Calls `Admin.change_members`. Returns the log index of the new configuration."""

    for_admins = True

    timeout: Seconds
    add: tuple[NodeId, ...] = ()
    remove: tuple[NodeId, ...] = ()
    replace: dict[NodeId, NodeId] = msgspec.field(default_factory=dict)
    demote: tuple[NodeId, ...] = ()
    target_size: Count | None = None

    async def run(self, member: AnyMember, caller: Caller) -> int:
        status = member.node.status()
        if unknown := set(self.remove) - {
            *status.voters,
            *status.learners,
            *status.configuration.tombstones,
        }:
            raise OperationRefused(
                f"there is no member {', '.join(sorted(unknown))}: `wraft members list` shows all"
            )
        return await member.node.admin.change_members(**msgspec.structs.asdict(self), by=caller.by)


class Keep(Request[tuple[NodeId, ...]], frozen=True):
    """Calls `KeeperTransport.keep`. Returns the ids of the voters."""

    for_admins = True

    timeout: Seconds
    replace: bool = False

    async def run(self, member: AnyMember, caller: Caller) -> tuple[NodeId, ...]:
        node = member.node
        transport = member.keeper_transport
        if transport is None:
            raise NodeError("this member has no keeper configured: run it with --keeper URL")
        voting = len(node.status().keepers)
        known = len(transport.keepers)
        if known < voting and not self.replace:
            raise OperationRefused(
                f"{voting} keepers vote, but this member knows {known}: give it the address of "
                "each one with --keeper. To continue with fewer keepers, pass --replace"
            )
        try:
            async with asyncio.timeout(self.timeout):
                await transport.keep(
                    node.admin, replace=self.replace, by=caller.by, timeout=self.timeout / 2
                )
        except OtherCopy as error:
            raise OperationRefused(f"{error} Pass --replace to do so.") from error
        except TimeoutError:
            deleted = ", and another copy may have been deleted" if self.replace else ""
            raise OutcomeUnknown(
                f"the change did not finish within {self.timeout:g} s{deleted}: `wraft status` "
                "shows who votes"
            ) from None
        return node.status().voters


class Transfer(Request[NodeId], frozen=True):
    """Makes a voter the leader. Returns the id of the new leader."""

    for_admins = True

    timeout: Seconds
    to: NodeId | None = None
    """If None, the voter with the most complete log."""

    async def run(self, member: AnyMember, caller: Caller) -> NodeId:
        admin = member.node.admin
        return await admin.transfer_leadership(self.to, by=caller.by, timeout=self.timeout)


class TakeSnapshot(Request[int], frozen=True):
    """Stores a snapshot now. Returns the index of the last entry in it."""

    for_admins = True

    timeout: Seconds
    accept_replay: bool = False

    async def run(self, member: AnyMember, _caller: Caller) -> int:
        node = member.node
        wanted = node.status().applied_index
        if self.accept_replay or not node.host.start_snapshot():
            node.admin.take_snapshot(accept_replay=self.accept_replay)
        try:
            async with asyncio.timeout(self.timeout):
                while (status := node.status()).log.snapshot_index < wanted:
                    if status.error is not None:
                        raise Stopped(status.error)
                    if reason := status.log.compaction_error or status.state.error:
                        raise StateFailed(reason)
                    await asyncio.sleep(_POLL_INTERVAL)
        except TimeoutError:
            raise OutcomeUnknown(
                f"no snapshot was stored within {self.timeout:g} s, but one may still be stored "
                "later: see the member's log"
            ) from None
        return status.log.snapshot_index


class SetTimeBack(Request[float], frozen=True):
    """Calls `Admin.set_time_back`. Returns the seconds."""

    for_admins = True

    timeout: Seconds

    async def run(self, member: AnyMember, caller: Caller) -> float:
        return await member.node.admin.set_time_back(by=caller.by, timeout=self.timeout)


class TakeBackup(Request[BackupFile], frozen=True):
    """Calls `Admin.backup`. The result contains all data, including the records of tokens."""

    for_admins = for_programs = is_read_only = True

    timeout: Seconds

    async def run(self, member: AnyMember, caller: Caller) -> BackupFile:
        data = await member.node.admin.backup(timeout=self.timeout)
        fields = {"event": "BackupTaken", "by": caller.by}
        _log.info("took a backup for %s", printable(caller.by), extra={"fields": fields})
        return BackupFile.create(member.node.status().cluster, member.state_reference, data)


# --- tokens ---------------------------------------------------------------------------------------


class CreateToken(Request[str], frozen=True):
    """Calls `Tokens.create`. Returns the token."""

    for_admins = for_programs = True

    timeout: Seconds
    rights: Rights
    name: str = ""
    expires: Seconds | None = None

    async def run(self, member: AnyMember, caller: Caller) -> str:
        return await member.tokens.create(
            self.rights,
            name=self.name,
            expires=self.expires,
            creator=caller.id,
            by=caller.by,
            timeout=self.timeout,
        )


class ListTokens(Request[tuple[TokenInfo, ...]], frozen=True):
    """Calls `Tokens.list`."""

    for_admins = for_programs = is_read_only = True

    timeout: Seconds

    async def run(self, member: AnyMember, _caller: Caller) -> tuple[TokenInfo, ...]:
        return await member.tokens.list(timeout=self.timeout)


class RevokeToken(Request[tuple[str, ...]], frozen=True):
    """Calls `Tokens.revoke` or `revoke_all`. Returns the ids."""

    for_admins = for_programs = True

    timeout: Seconds
    id: str | None
    """If None, revoke all tokens."""

    async def run(self, member: AnyMember, caller: Caller) -> tuple[str, ...]:
        if self.id is None:
            return await member.tokens.revoke_all(by=caller.by, timeout=self.timeout)
        await member.tokens.revoke(self.id, by=caller.by, timeout=self.timeout)
        return (self.id,)


# --- the member's side ----------------------------------------------------------------------------

AnyRequest: Final[Any] = reduce(or_, Request.__subclasses__())
_decode: Final = MsgpackDecoder(AnyRequest).decode


def decode_request(data: bytes) -> Request[Any]:
    """Decode a request of the CLI.

    :raises RequestFailed: the data is not a known request
    """
    try:
        request: Request[Any] = _decode(data)
    except msgspec.DecodeError as error:
        text = f"the member does not know this request ({error}): give both the same WRaft version"
        raise RequestFailed(ExitCode.FAILED, "UnknownRequest", text) from error
    return request


async def handle_request(member: AnyMember, data: bytes, caller: Caller) -> object:
    """Check an encoded request against the caller's rights, run it, and return its result."""
    request = decode_request(data)
    if caller.id:
        request.authorize(caller)
    if member.is_embedded and not request.for_programs:
        text = (
            "this member is embedded in a program, and accepts only status, wait, doctor, init, "
            "token and backup"
        )
        raise RequestFailed(ExitCode.FAILED, "Refused", text)
    name = type(request).__name__
    fields = {"event": "RequestReceived", "request": name, "by": caller.by}
    _log.debug("request: %s", name, extra={"fields": fields})
    return await request.run(member, caller)
