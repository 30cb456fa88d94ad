"""All steps, one after the other."""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Iterator, Sequence

from websockets.proxy import get_proxy
from websockets.uri import parse_uri

from wraft.node.doctor.connection.broker import enter_room_at_broker
from wraft.node.doctor.connection.data_channel import connect_two_members
from wraft.node.doctor.connection.failure import StepFailed
from wraft.node.doctor.connection.ice_urls import IceUrl, parse_ice_servers
from wraft.node.doctor.connection.relay import use_relay
from wraft.node.doctor.connection.room import enter_room, open_websocket
from wraft.node.doctor.connection.server import check_certificate, connect, find_address, parse_url
from wraft.node.doctor.connection.stun import ask_stun
from wraft.node.doctor.finding import Finding
from wraft.transport.webrtc import IceServer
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
    with connect(server) as connection:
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
