"""One TCP connection with TLS, which carries frames.

TLS runs here and not in asyncio's transport, for two reasons: a message passes fewer layers on its
way, and a connection counts as soon as it is accepted, not only after the handshake.
"""

import asyncio
import os
import socket
import ssl
from collections.abc import Callable
from typing import Final, Protocol, cast

from wraft.transport.common.framing import MAX_FRAME, FrameError
from wraft.transport.common.peer_protocol import LOW_THRESHOLD
from wraft.transport.common.time_share import TimeShare
from wraft.transport.tcp._control_frames import CONTROL, LENGTH, MAX_CONTROL
from wraft.transport.tcp._tls import Tls, fingerprint_of_peer

CONNECT_TIMEOUT: Final = 10.0
"""Seconds from the start of a connection to its first message."""

_MAX_UNPROVED: Final = 64 * 2**10
"""Bytes that the other end may send before it has proved the cluster key or a token."""
_UNPROVED_OVERHEAD: Final = 256
"""What each TLS record and each frame adds to that count. Thousands of tiny ones take long."""
_TLS_RECORD: Final = 16_384
_MAX_HELD: Final = 32
"""Frames that may share a TLS record. With more, the two ends would take turns being idle."""
_MAX_HELD_SIZE: Final = _TLS_RECORD // _MAX_HELD
_PREFIX: Final = LENGTH.size
_NOT_SENT: Final = 128 * 2**10
"""Bytes that the kernel may hold before it sends them. Small messages cannot overtake these."""
_CLOSE_TIMEOUT: Final = 10.0
"""Seconds that the other end has to read the rest of a connection that is closed here."""


class ConnectionOwner(Protocol):
    """Receives the events of a connection."""

    def on_accepted(self, connection: TlsConnection) -> None:
        """A client has connected, and has proved nothing yet."""

    def on_encrypted(self, connection: TlsConnection) -> None:
        """The TLS handshake is complete."""

    def on_control(self, connection: TlsConnection, frame: bytes) -> None:
        """A control frame arrived. May raise `FrameError`."""

    def on_lost(self, connection: TlsConnection, detail: str) -> None:
        """The connection ended, and not by `close`."""

    def on_released(self, connection: TlsConnection) -> None:
        """The socket is closed. Always the last call."""


class TlsConnection(asyncio.Protocol):
    """A `Channel` over TLS. It reports nothing after `close`."""

    receive: Callable[[bytes], None]
    """Called with each frame of the peer protocol."""

    def __init__(self, owner: ConnectionOwner, tls: Tls, *, server: bool) -> None:
        self.is_server = server
        self.is_proved = False
        """The other end has proved that it knows the cluster key, or a token."""
        self.on_drained: Callable[[], None] = lambda: None
        self.settled: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        """Done when the connection is ready for messages, or closed."""
        self.member: str | None = None
        """The member at the other end, as soon as it is known."""
        self.ends = (b"", b"")
        """Names for this end and the other one, which no other connection has. They are known after
        the TLS handshake."""
        self.protocol = ""
        """What the TLS handshake has chosen: see `Keyring`."""
        self.error = "the peer closed the connection"
        """Why it ended."""
        self.is_refused = False
        """It ended because the other end has another cluster key."""
        self.receive = lambda _: None
        self.may_hold = False
        """Whether small frames may wait for the next iteration of the event loop, to be sent
        together. Those between members must not, because they include heartbeats."""
        self._held: list[bytes] = []
        self._received = 0
        """The frames in the latest data. After several, several will probably be sent."""
        self._owner = owner
        self._contexts = tls
        self._unproved = _MAX_UNPROVED
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._tls: ssl.SSLObject | None = None
        self._is_encrypted = False
        self._is_closed = False
        self._closing: asyncio.TimerHandle | None = None
        self.unparsed = b""
        """The start of a frame that has not arrived in full."""
        self._transport: asyncio.Transport

    # ------------------------------------------------------------------------------- what it is for

    def transmit(self, frame: bytes, flags: int = 0) -> bool:
        """Send a frame. Returns False if the connection is closed."""
        if self._is_closed or self._transport.is_closing():
            return False
        data = LENGTH.pack(flags | len(frame)) + frame
        held = self._held
        if not held and not (self.may_hold and self._received > 1):
            self._write(data)
            return True
        held.append(data)
        if len(held) == _MAX_HELD or len(data) > _MAX_HELD_SIZE:
            self._send_held()
        elif len(held) == 1:
            asyncio.get_running_loop().call_soon(self._send_held)
        return True

    def _send_held(self) -> None:
        """A TLS record and a system call for each frame would cost more than a small query."""
        data = b"".join(self._held)
        self._held.clear()
        if data and not self._is_closed and not self._transport.is_closing():
            self._write(data)

    def _write(self, data: bytes) -> None:
        while data:  # OpenSSL takes one record at a time.
            data = data[self._encrypt(data) :]
        self._transport.write(self._outgoing.read())

    def send_control(self, frame: bytes) -> None:
        self.transmit(frame, CONTROL)

    def buffered(self) -> int:
        """Return the bytes that `transmit` has taken and the kernel has not."""
        return self._transport.get_write_buffer_size()

    def throttle(self, share: TimeShare | None) -> None:
        """From now on, process incoming data only within this share of the time; None: no limit."""
        reader = self if share is None else _ThrottledReader(self, self._transport, share)
        self._transport.set_protocol(reader)

    def settle(self) -> None:
        """Mark the connection as ready for messages."""
        if not self.settled.done():
            self.settled.set_result(None)

    async def wait_settled(self) -> None:
        """Wait for `settled`. If that is cancelled, abort the connection."""
        try:
            await self.settled
        except asyncio.CancelledError:
            self.abort()
            raise

    def close(self) -> None:
        """Flush, close, and stop reporting events. Idempotent."""
        self._send_held()
        self._end()
        self._transport.close()
        if self._closing is None and self.buffered():
            # The kernel would wait forever for a suspended peer.
            loop = asyncio.get_running_loop()
            self._closing = loop.call_later(_CLOSE_TIMEOUT, self._transport.abort)

    def abort(self) -> None:
        """Close immediately, and stop reporting events. Idempotent."""
        self._end()
        self._transport.abort()

    def has_certificate(self) -> bool:
        """Whether the other end has shown a certificate."""
        return self._tls is not None and self._tls.getpeercert(binary_form=True) is not None

    def local_host(self) -> str:
        """Return the IP address of this machine over which the peer was reached."""
        host: str = self._transport.get_extra_info("sockname")[0]
        return host

    def peer_host(self) -> str:
        """Return the IP address of the other end; "" if it is gone already."""
        name = self._transport.get_extra_info("peername")
        host: str = name[0] if name else ""
        return host

    # ------------------------------------------------------------------- reports of the event loop

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast(asyncio.Transport, transport)
        self._transport.set_write_buffer_limits(high=LOW_THRESHOLD, low=LOW_THRESHOLD // 2)
        option = getattr(socket, "TCP_NOTSENT_LOWAT", None)
        if option is not None:
            transport.get_extra_info("socket").setsockopt(socket.IPPROTO_TCP, option, _NOT_SENT)
        if self.is_server:
            self._owner.on_accepted(self)
        else:
            self._shake_hands()

    def data_received(self, data: bytes) -> None:
        incoming = self._incoming
        incoming.write(data)
        if not self.is_proved and not self._continue_handshake(len(data)):
            return
        read = self._read
        self._received = 0
        try:
            while incoming.pending:
                plain = read(_TLS_RECORD)
                if not plain:
                    self._lose("the peer closed the connection")
                    return
                self._split(plain)
        except ssl.SSLWantReadError:
            return
        except ssl.SSLError as error:
            self._lose(self._explain(error))
        except FrameError as error:
            self._lose(str(error))

    def resume_writing(self) -> None:
        self.on_drained()

    def connection_lost(self, error: Exception | None) -> None:
        self._lose("the connection was closed" if error is None else str(error))
        if self._closing is not None:
            self._closing.cancel()
        self._owner.on_released(self)

    # ------------------------------------------------------------------------------------------ TLS

    def _continue_handshake(self, size: int) -> bool:
        """Continue the TLS handshake. Return whether there may be frames to read."""
        self._unproved -= size
        if self._unproved < 0:
            self._lose("it sent too much before it proved who it is")
            return False
        return self._is_encrypted or self._shake_hands()

    def _shake_hands(self) -> bool:
        if self._is_closed:
            return False
        if self._tls is None:  # An accepted connection takes no memory for TLS until it sends.
            context = self._contexts.server if self.is_server else self._contexts.client
            self._tls = context.wrap_bio(self._incoming, self._outgoing, self.is_server)
        try:
            self._tls.do_handshake()
        except ssl.SSLWantReadError:
            self._flush()
            return False
        except ssl.SSLError as error:
            self._flush()  # The alert tells the other end why.
            self._lose(self._explain(error))
            return False
        self._flush()
        # TLS 1.3 does not define this binding (RFC 9266), so a later Python might give none.
        if not (handshake := self._tls.get_channel_binding("tls-unique")):
            self._lose("this Python cannot bind a proof to a connection: use another version")
            return False
        self._is_encrypted = True
        self.protocol = self._tls.selected_alpn_protocol() or ""
        self.ends = self._name_ends(self._tls, handshake)
        self._read = self._tls.read
        self._encrypt = self._tls.write
        self._owner.on_encrypted(self)
        return not self._is_closed

    def _name_ends(self, tls: ssl.SSLObject, handshake: bytes) -> tuple[bytes, bytes]:
        """Return the role, the certificate and the handshake of both ends.

        A certificate is used for many connections, so the certificates alone do not name one.
        """
        own, other = (b"server", b"client") if self.is_server else (b"client", b"server")
        return (
            own + self._contexts.fingerprint + handshake,
            other + fingerprint_of_peer(tls) + handshake,
        )

    def _flush(self) -> None:
        if self._outgoing.pending:
            self._transport.write(self._outgoing.read())

    def _explain(self, error: ssl.SSLError) -> str:
        reason = error.reason or str(error)
        if isinstance(error, ssl.SSLCertVerificationError):
            reason = error.verify_message
        if "certificate" in reason.lower() or "UNKNOWN_CA" in reason:
            self.is_refused = True
            return f"it has another cluster key ({reason})"
        return f"TLS failed ({reason})"

    # --------------------------------------------------------------------------------------- frames

    def _split(self, data: bytes) -> None:
        """Pass on each complete frame, and keep the rest."""
        if self.unparsed:
            data = self.unparsed + data
        start, end = 0, len(data)
        while True:
            if not self.is_proved and not self._continue_handshake(_UNPROVED_OVERHEAD):
                raise FrameError(self.error)
            if end - start < _PREFIX:
                break
            size: int = LENGTH.unpack_from(data, start)[0]
            is_control = size & CONTROL
            if is_control:
                size ^= CONTROL
            if size > (MAX_CONTROL if is_control else MAX_FRAME):
                raise FrameError(f"a frame of {size} bytes")
            after = start + _PREFIX + size
            if after > end:
                break
            frame = data[start + _PREFIX : after]
            start = after
            if is_control:
                self._owner.on_control(self, frame)
            else:
                self._received += 1
                self.receive(frame)
            if self._is_closed:
                return
        self.unparsed = data[start:]

    # ------------------------------------------------------------------------------------------ end

    def _lose(self, detail: str) -> None:
        if not self._is_closed:
            self.error = detail
            self._held.clear()  # After an error, TLS may be unable to encrypt them.
            self.close()
            self._owner.on_lost(self, detail)

    def _end(self) -> None:
        self._is_closed = True
        self.receive = lambda _: None
        self.on_drained = lambda: None
        self.settle()


class _ThrottledReader(asyncio.BufferedProtocol):
    """Passes data to a connection in small pieces. While it pauses, TCP slows the sender down."""

    def __init__(
        self, connection: TlsConnection, transport: asyncio.Transport, share: TimeShare
    ) -> None:
        self._connection = connection
        self._transport = transport
        self._share = share
        self._buffer = memoryview(bytearray(_TLS_RECORD))
        self._paused: asyncio.Task[None] | None = None

    def get_buffer(self, _size: int) -> memoryview:
        return self._buffer

    def buffer_updated(self, size: int) -> None:
        if self._share.is_spent:
            self._transport.pause_reading()
            self._paused = asyncio.create_task(self._resume(size))
        else:
            self._process(size)

    def resume_writing(self) -> None:
        self._connection.resume_writing()

    def connection_lost(self, error: Exception | None) -> None:
        if self._paused is not None:
            self._paused.cancel()
        self._connection.connection_lost(error)

    async def _resume(self, size: int) -> None:
        await self._share.wait()
        if not self._transport.is_closing():
            self._transport.resume_reading()
            self._process(size)

    def _process(self, size: int) -> None:
        with self._share:
            self._connection.data_received(bytes(self._buffer[:size]))


def explain(error: OSError) -> str:
    """Return why an address could not be reached, which asyncio's messages omit."""
    if isinstance(error, TimeoutError):
        return "no answer"
    number = error.errno or 0  # below 0 for a name that cannot be resolved
    return os.strerror(number) if number > 0 else error.strerror or str(error)
