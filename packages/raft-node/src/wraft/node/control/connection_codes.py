"""Connects a member to a device that no introducer reaches, with codes that people carry."""

from __future__ import annotations

from typing import TYPE_CHECKING, Protocol, runtime_checkable

from wraft.node.control.requests import TakenCode
from wraft.node.errors import NodeError
from wraft.node.member.network import parts_of
from wraft.transport.webrtc import CodeFault, CodeRefused, CodeText, find_code

if TYPE_CHECKING:
    from wraft.core import Transport
    from wraft.transport.webrtc.connection_codes import CodeExchange


class NotConnected(NodeError):
    """A connection code cannot be made or used."""


@runtime_checkable
class _CodeTransport(Protocol):
    @property
    def cluster_key(self) -> str: ...
    def codes(self) -> CodeExchange: ...


async def make_code(transport: Transport) -> str:
    """Make a code for any device.

    :raises NotConnected: this member makes no WebRTC connections
    """
    part = _find_part(transport)
    try:
        return str(CodeText(part.cluster_key, await part.codes().make_offer()))
    except OSError as error:
        raise NotConnected(f"this machine makes no connection: {error}") from error


async def take_code(transport: Transport, text: str) -> TakenCode:
    """Take the code in a text that a person has copied.

    :raises NotConnected: the code cannot be used
    """
    part = _find_part(transport)
    found = find_code(text)
    try:
        if found is None or found.key != part.cluster_key:
            raise CodeRefused(CodeFault.INCOMPLETE)
        peer, answer = await part.codes().take(found.code)
    except CodeRefused as error:
        raise NotConnected(str(error)) from error
    except OSError as error:
        raise NotConnected(f"this machine makes no connection: {error}") from error
    return TakenCode(peer, None if answer is None else str(CodeText(found.key, answer)))


def _find_part(transport: Transport) -> _CodeTransport:
    for part in parts_of(transport):
        if isinstance(part, _CodeTransport):
            return part
    raise NotConnected(
        "this member makes no WebRTC connections: run it with --introducer, even if that cannot be "
        "reached now"
    )
