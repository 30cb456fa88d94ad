"""Requests of the command line to a member on another machine."""

from __future__ import annotations

import asyncio

import pytest

from tests.unit.node.client.members import KEY, cluster
from wraft.node.client.client import connector
from wraft.node.client.command_connection import CommandConnection
from wraft.node.errors import ExitCode, RequestFailed
from wraft.node.member.requests import GetStatus

pytestmark = pytest.mark.real_clock


async def ask(address: str) -> None:
    async with CommandConnection(connector(address, KEY, None)) as member:
        await member.call(GetStatus())


async def test_a_member_in_a_program_takes_no_requests() -> None:
    async with cluster() as members:
        with pytest.raises(RequestFailed, match="runs in a program"):
            await ask(members.addresses[0])


async def test_without_a_response_the_member_is_not_running() -> None:
    async with cluster() as members:
        received = asyncio.Event()

        async def never_respond(_request: bytes, _guard: object) -> None:
            received.set()
            await asyncio.Event().wait()

        members.members[0].client_server.handle = never_respond
        asking = asyncio.create_task(ask(members.addresses[0]))
        await received.wait()
        await members.stop(0)
        with pytest.raises(RequestFailed) as failed:
            await asking
        assert failed.value.code == ExitCode.NOT_RUNNING
