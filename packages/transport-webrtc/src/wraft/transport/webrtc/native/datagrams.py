"""Passes encrypted packets between the sockets of a connection and its association.

aiortc first tries to read each datagram as a STUN message, puts it into a queue that a task reads,
and asks OpenSSL for an answer each time. DTLS records with application data need none of that, so
they are decrypted at once. Everything else goes through aiortc, and so do all datagrams while some
wait in its queue. Written for aiortc 1.16.
"""

from typing import Any

from aiortc.rtcdtlstransport import SSL, State

from wraft.transport.webrtc.native.sctp import Association

_APPLICATION_DATA = b"\x17"
"""The first byte of a DTLS 1.2 record with application data (RFC 6347, section 4.1)."""

_MAX_DATAGRAM = 1500
"""Bytes, as in aiortc."""


class Datagrams:
    """The direct path between the sockets of a connection and its association."""

    def __init__(self, association: Association) -> None:
        self._take_packet = association.take
        self._dtls = association.transport
        self._ice = self._dtls.transport._connection
        self._closed = False
        association.sender.put = self.put

    def attach(self) -> None:
        """Take over the sockets. Call it once, when the connection has them."""
        for protocol in self._ice._protocols:
            self._attach(protocol)

    def close(self) -> None:
        """Leave all further datagrams to aiortc."""
        self._closed = True

    def put(self, packet: bytes) -> None:
        """Encrypt and send an SCTP packet. If that fails, the packet is lost."""
        ssl = self._dtls._ssl
        pair = self._ice._nominated.get(1)
        if self._dtls._state is not State.CONNECTED or ssl is None or pair is None:
            return  # the end of the connection is reported elsewhere
        try:
            ssl.send(packet)
            pair.protocol.transport.sendto(ssl.bio_read(_MAX_DATAGRAM), pair.remote_addr)
        except (SSL.Error, OSError):
            return

    def _attach(self, protocol: Any) -> None:  # a protocol of aioice, which has no types
        take = protocol.datagram_received

        def datagram_received(data: bytes | str, addr: tuple[Any, ...]) -> None:
            if (
                isinstance(data, str)  # aioice's annotation allows it
                or data[:1] != _APPLICATION_DATA
                or self._dtls._state is not State.CONNECTED
                or self._closed
                or not self._ice._queue.empty()
            ):
                take(data, addr)
            else:
                self._receive(data)

        # On the object, not on its class: other users of aioice in the process are not affected.
        protocol.datagram_received = datagram_received

    def _receive(self, data: bytes) -> None:
        ssl = self._dtls._ssl
        assert ssl is not None, "it is connected"
        try:
            ssl.bio_write(data)
            packet = ssl.recv(_MAX_DATAGRAM)
        except SSL.Error:
            return  # forged or repeated: DTLS drops such records
        self._take_packet(packet)
