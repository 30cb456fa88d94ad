"""The last step: two members find each other through the introducer, and connect."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import Final

from wraft.node.doctor.connection.failure import StepFailed
from wraft.transport.common import new_member_id
from wraft.transport.common.cluster_key import Durability, new_key
from wraft.transport.webrtc import IceServer
from wraft.transport.webrtc.native.transport import NativeTransport

_TIMEOUT: Final = 40.0
"""Seconds. Servers that do not respond delay each of the two members by five or more, and after 15
an attempt begins anew."""


async def connect_two_members(url: str, ice_servers: Sequence[IceServer]) -> None:
    """Open a data channel between two members in this process, with a key of their own.

    :param ice_servers: besides those of the introducer
    :raises StepFailed: they do not connect
    """
    key = new_key(Durability.BROWSER)
    members = [NativeTransport(url, key, ice_servers=ice_servers) for _ in range(2)]
    connected = asyncio.Event()

    def on_peers(peers: frozenset[str]) -> None:
        if peers:
            connected.set()

    try:
        async with asyncio.timeout(_TIMEOUT):
            for member in members:
                await member.start(new_member_id(), lambda _peer, _message: None, on_peers)
            await connected.wait()
    except TimeoutError:
        raise StepFailed(
            "data channel",
            "Two members on this machine do not connect to each other.",
            "Let UDP between all ports of this machine through its firewall. It also needs a "
            "network besides the loopback interface.",
        ) from None
    finally:
        for member in members:
            await member.stop()
