"""The step to a STUN server, which tells members their public address."""

from __future__ import annotations

import socket
from contextlib import suppress
from typing import Final

from aioice import stun

from wraft.node.doctor.connection.ice_urls import IceUrl

_ATTEMPTS: Final = 6
_PAUSE: Final = 1.0
"""Seconds between two attempts."""


def ask_stun(server: IceUrl) -> str:
    """Return the public address of this machine.

    :raises StepFailed: the server does not respond
    """
    family, address = server.resolve()
    request = bytes(stun.Message(stun.Method.BINDING, stun.Class.REQUEST))
    with socket.socket(family, socket.SOCK_DGRAM) as client:
        client.settimeout(_PAUSE)
        for _ in range(_ATTEMPTS):
            with suppress(OSError, ValueError, KeyError):
                client.connect(address)
                client.send(request)
                response = stun.parse_message(client.recv(2048))
                return str(response.attributes["XOR-MAPPED-ADDRESS"][0])
    raise server.no_response()
