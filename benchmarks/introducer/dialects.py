"""What the clients of each server send. All relay the same 1,000 bytes, as long as a short SDP."""

import json
from typing import Final

ROOM: Final = 3
"""Members in a room. Only the introducer tells the others who joins."""

_BODY: Final = {"kind": "offer", "sdp": "x" * 1000}


class Introducer:
    """The protocol of docs/reference/introducer.md."""

    def path(self, client: int) -> str:
        return f"/v1?room={client // ROOM:016x}"

    def join(self, client: int) -> bytes:
        room = client // ROOM
        return b'{"type":"join","protocol":1,"room":"%064x","member":"%016x"}' % (room, client)

    def is_welcome(self, message: bytes) -> bool:
        return message.startswith(b'{"type":"welcome"')

    def signal(self, _sender: int, receiver: int) -> bytes:
        return b'{"type":"signal","to":"%016x","body":%s}' % (receiver, _ENCODED)

    def is_signal(self, message: bytes) -> bool:
        return message.startswith(b'{"type":"signal"')


class BareRelay:
    """The protocol of `bare_relay.py`: a member says its id, and then to whom it sends."""

    def path(self, _client: int) -> str:
        return "/"

    def join(self, client: int) -> bytes:
        return b'{"id":"%016x"}' % client

    def is_welcome(self, message: bytes) -> bool:
        return message == b'"welcome"'

    def signal(self, _sender: int, receiver: int) -> bytes:
        return b'{"to":"%016x","body":%s}' % (receiver, _ENCODED)

    def is_signal(self, message: bytes) -> bool:
        return message.startswith(b'{"sender"')


class PeerJS:
    """The protocol of the PeerJS server. The path says who the client is."""

    def path(self, client: int) -> str:
        return f"/peerjs?key=peerjs&id={client:016x}&token=t&version=1.5.5"

    def join(self, _client: int) -> None:
        return None

    def is_welcome(self, message: bytes) -> bool:
        return message == b'{"type":"OPEN"}'

    def signal(self, _sender: int, receiver: int) -> bytes:
        return b'{"type":"OFFER","dst":"%016x","payload":%s}' % (receiver, _ENCODED)

    def is_signal(self, message: bytes) -> bool:
        return message.startswith(b'{"type":"OFFER"')


_ENCODED: Final = json.dumps(_BODY, separators=(",", ":")).encode()
