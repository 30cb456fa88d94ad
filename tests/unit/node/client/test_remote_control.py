"""Requests of the command line to a member on another machine."""

from __future__ import annotations

import asyncio

import pytest

from tests.unit.node.client.members import KEY, cluster
from wraft.node.client.remote_control import RemoteControl
from wraft.node.control.client import RequestFailed
from wraft.node.errors import ExitCode


async def test_a_member_in_a_program_takes_no_requests() -> None:
    def ask(address: str) -> None:
        with RemoteControl(address, KEY) as member:
            for _ in range(2):
                with pytest.raises(RequestFailed, match="runs in a program"):
                    member.report()

    async with cluster() as members:
        await asyncio.to_thread(ask, members.addresses[0])


async def test_without_a_response_the_member_is_not_running() -> None:
    async with cluster() as members:
        received = asyncio.Event()

        async def never_respond(_: bytes) -> bytes:
            received.set()
            await asyncio.Event().wait()
            raise AssertionError

        members.members[0].client_server.control = never_respond

        def ask() -> None:
            with RemoteControl(members.addresses[0], KEY) as member:
                member.report()

        asking = asyncio.create_task(asyncio.to_thread(ask))
        await received.wait()
        await members.stop(0)
        with pytest.raises(RequestFailed) as failed:
            await asking
        assert failed.value.code == ExitCode.NOT_RUNNING


async def test_a_response_that_is_too_large_for_the_link_is_an_error() -> None:
    async with cluster() as members:

        async def respond(_: bytes) -> bytes:
            return b'{"type": "done", "result": "' + bytes(5 * 2**20) + b'"}'

        members.members[0].client_server.control = respond

        def ask() -> None:
            with (
                RemoteControl(members.addresses[0], KEY) as member,
                pytest.raises(RequestFailed, match="the response has 52"),
            ):
                member.report()

        await asyncio.to_thread(ask)
