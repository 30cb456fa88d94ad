"""All steps, one after the other."""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Iterator, Sequence
from typing import Final

from websockets.proxy import get_proxy
from websockets.uri import parse_uri

from wraft.node.doctor.connection.ice import IceUrl, ask_stun, parse_ice_servers, use_relay
from wraft.node.doctor.connection.signalling import (
    check_certificate,
    enter_room,
    enter_room_at_broker,
    find_address,
    open_port,
    open_websocket,
    parse_url,
)
from wraft.node.doctor.finding import Finding, StepFailed
from wraft.transport.common import new_member_id
from wraft.transport.common.cluster_key import Durability, new_key
from wraft.transport.webrtc import IceServer
from wraft.transport.webrtc.native.transport import NativeTransport
from wraft.transport.webrtc.signalling import (
    address_for_room,
    is_broker_address,
    parse_broker_address,
)


def go_all_steps(url: str, own_ice_servers: Sequence[IceServer] = ()) -> Iterator[Finding]:
    """Go the way to other members, up to the first step without which the next ones must fail.

    :param own_ice_servers: besides those of the introducer
    """
    try:
        if is_broker_address(url):
            yield from _reach_server(parse_broker_address(url).url)
            named = asyncio.run(enter_room_at_broker(url))
            yield Finding("broker", "It admits members.")
        else:
            yield from _reach_server(url)
            named = asyncio.run(_reach_introducer(url))
            yield Finding("upgrade", "A WebSocket opens.")
            yield Finding("room", "The introducer answers.")
        servers = parse_ice_servers([*own_ice_servers, *named])
        yield from _use_ice_servers(servers)
        asyncio.run(connect_two_members(url, own_ice_servers))
        yield Finding("data channel", "Two members on this machine connect to each other.")
    except StepFailed as failed:
        yield failed.finding


def _reach_server(url: str) -> Iterator[Finding]:
    server = parse_url(url)
    proxy = None if server.loopback else get_proxy(parse_uri(url))
    if proxy is not None:
        yield Finding("proxy", f"Connections go through the proxy {proxy}.")
        return
    yield Finding("name", f"{server.host} has the address {find_address(server)}.")
    with open_port(server) as connection:
        yield Finding("port", f"Port {server.port} is open.")
        if server.uses_tls:
            check_certificate(server, connection)
            yield Finding("certificate", "It is valid.")


async def _reach_introducer(url: str) -> list[IceServer]:
    room = secrets.token_hex(32)
    websocket = await open_websocket(address_for_room(url, room))
    try:
        return await enter_room(websocket, room)
    finally:
        await websocket.close()


def _use_ice_servers(servers: Sequence[IceUrl]) -> Iterator[Finding]:
    for server in servers:
        try:
            if server.is_relay:
                asyncio.run(use_relay(server))
                yield Finding(server.step, f"{server.url} relays.")
            elif server.transport == "udp":
                yield Finding(server.step, f"{server.url} sees this machine as {ask_stun(server)}.")
        except StepFailed as failed:
            yield failed.finding
    if not any(server.is_relay for server in servers):
        text = "There is none, so members behind some routers and firewalls do not connect."
        yield Finding("TURN", text)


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
