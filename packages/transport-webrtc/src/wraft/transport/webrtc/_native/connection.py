"""`WebRTCConnection` in a process: an aiortc connection with one data channel.

The channel is negotiated, with id 0, as in a browser.
"""

import asyncio
from collections import deque
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence

from aiortc import RTCConfiguration, RTCIceServer, RTCPeerConnection, RTCSessionDescription
from aiortc.rtcicetransport import RTCIceCandidate, parse_stun_turn_uri
from aiortc.sdp import candidate_from_sdp

from wraft.transport.common.peer_protocol import LOW_THRESHOLD
from wraft.transport.common.settings import IceServer
from wraft.transport.webrtc._mesh.peers import WebRTCSession
from wraft.transport.webrtc._native.corrections import (
    CorrectedAssociation,
    DatagramFilter,
    IceChecks,
    SizeLimit,
    close_connection,
    enlarge_buffers,
    fall_back_to_loopback,
    renew_permissions_in_time,
)
from wraft.transport.webrtc._signalling.signals import Candidate

_LABEL = "raft"
_INVALID_FRAME = b""
"""Substituted for anything but a binary message on our channel, to end the connection."""


class NativeConnection:
    """See `WebRTCConnection`.

    :param on_closing: gets a task when the connection is closed. Wait for it before the event loop
        ends, and do not cancel it: otherwise tasks and sockets are left behind.
    """

    def __init__(
        self,
        session: WebRTCSession,
        ice_servers: Sequence[IceServer],
        *,
        on_closing: Callable[[asyncio.Task[None]], None],
    ) -> None:
        self._session = session
        self._steps: deque[Callable[[], Awaitable[None]]] = deque()
        self._task: asyncio.Task[None] | None = None
        self._on_closing = on_closing
        self._closed = False
        self._loop = asyncio.get_running_loop()
        servers = select_ice_servers(ice_servers)
        self._relay = next(
            (server.urls for server in servers if str(server.urls).startswith("turn")), None
        )
        self._connection = RTCPeerConnection(RTCConfiguration(servers))
        self._channel = self._connection.createDataChannel(_LABEL, negotiated=True, id=0)
        self._channel.bufferedAmountLowThreshold = LOW_THRESHOLD
        self._association = CorrectedAssociation.install(self._connection)
        SizeLimit.install(self._association)
        fall_back_to_loopback(self._association)
        self._checks = IceChecks.of(self._association)
        self._connection.on("connectionstatechange", self._on_state)
        self._connection.on("datachannel", lambda _: self._on_message(_INVALID_FRAME))
        self._channel.on("open", self._on_open)
        self._channel.on("message", self._on_message)
        self._channel.on("bufferedamountlow", self._on_drained)
        self._channel.on("close", lambda: self._end("the channel was closed"))

    # ---------------------------------------------------------------------------------- the channel

    def transmit(self, frame: bytes) -> bool:
        if self._channel.readyState == "connecting":
            # The peer's hello overtook the end of SCTP's handshake. Both ends repeat their hello.
            return True
        if self._channel.readyState != "open":
            # Report it later: the caller does not expect the connection to end during this call.
            self._loop.call_soon(self._end, "the channel was closed")
            return False
        self._channel.send(frame)
        return True

    def buffered(self) -> int:
        return self._channel.bufferedAmount

    def _on_message(self, message: bytes | str) -> None:
        if not self._closed:
            self._session.receive(message if isinstance(message, bytes) else _INVALID_FRAME)

    def _on_open(self) -> None:
        if not self._closed:
            self._session.on_opened()

    def _on_drained(self) -> None:
        if not self._closed:
            self._session.on_drained()

    # ------------------------------------------------------------------------------- the connection

    def _on_state(self) -> None:
        if self._connection.connectionState in {"failed", "closed"}:
            self._end(f"the connection is {self._connection.connectionState}")

    def make_offer(self) -> None:
        """Make an offer, which contains all candidates."""
        self._run_later(self._describe)

    def make_answer(self, sdp: str) -> None:
        """Make an answer, which contains all candidates."""
        self._run_later(lambda: self._take_description("offer", sdp))
        self._run_later(self._describe)

    def take_answer(self, sdp: str) -> None:
        self._run_later(lambda: self._take_description("answer", sdp))

    def take_candidate(self, candidate: Candidate) -> None:
        self._run_later(lambda: self._add_candidate(candidate))

    def close(self) -> None:
        """Close the connection in a background task."""
        if self._closed:
            return
        self._closed = True
        self._checks.stop()
        self._steps.clear()
        self._on_closing(self._loop.create_task(self._finish()))

    async def _finish(self) -> None:
        # Wait for the current step: cancelled, it would leave sockets behind. It takes up to five
        # seconds if a STUN or TURN server does not answer.
        #
        # No upstream issue is known. Cancel it instead when aioice closes the sockets of a
        # cancelled `gather_candidates`.
        if self._task is not None:
            await asyncio.wait({self._task})
        await close_connection(self._connection, self._association)

    def _run_later(self, step: Callable[[], Awaitable[None]]) -> None:
        """Run a step after the ones before it: a candidate needs the description to be set."""
        if self._closed:
            return
        self._steps.append(step)
        if self._task is None:
            self._task = self._loop.create_task(self._run())

    async def _run(self) -> None:
        try:
            while self._steps:
                await self._steps.popleft()()
        except Exception as error:  # noqa: BLE001 - aiortc raises anything for a malformed SDP
            self._end(f"aiortc reports an error: {str(error) or type(error).__name__}")
        finally:
            self._task = None

    async def _describe(self) -> None:
        await self._connection.setLocalDescription()
        DatagramFilter(self._association)
        enlarge_buffers(self._association)
        renew_permissions_in_time(self._association)
        if self._closed:
            return
        self._checks.start()
        sdp = self._connection.localDescription.sdp
        if "\na=candidate:" not in sdp:
            raise OSError("cannot open a UDP socket on any address of this machine")
        if self._relay is not None and " typ relay" not in sdp:
            # aiortc does not report which of the two it was.
            self._session.hint = (
                f"The TURN server {self._relay} provided no relay: it does not answer, or it"
                " rejects the credentials."
            )
        self._session.on_local_description(sdp)

    async def _take_description(self, kind: str, sdp: str) -> None:
        description = RTCSessionDescription(clean_description(sdp), kind)
        await self._connection.setRemoteDescription(description)

    async def _add_candidate(self, candidate: Candidate) -> None:
        try:
            address = read_candidate(candidate)
            if address is not None:
                await self._connection.addIceCandidate(address)
        except ValueError:
            return  # another candidate may work, and the attempt has a timeout

    def _end(self, detail: str) -> None:
        if not self._closed:
            self._session.on_ended(detail)


# ---------------------------------------------------------------------------- STUN and TURN servers


_PREFERENCE = {"stun": 0, "turn:udp": 0, "turn:tcp": 1, "turns:tcp": 2}
"""The kinds that aiortc can use, best first: over TCP a lost packet delays all that follow. aiortc
accepts STUN over TLS, too, but does not implement it."""

_MAX_PORT = 65_535
"""aiortc accepts higher ports, and then makes no offer.

No upstream issue is known. Remove when `parse_stun_turn_uri` rejects them.
"""


def select_ice_servers(servers: Sequence[IceServer]) -> list[RTCIceServer]:
    """Select at most one STUN and one TURN server.

    Of equally good ones the first wins, so the servers of this member come before those that the
    introducer names. An invalid address is skipped: one wrong line in the introducer's
    configuration must not disconnect everyone.

    Pass the result to aiortc even if it is empty. Otherwise aiortc uses a public STUN server.

    See aiortc/aioice#3. Pass all usable servers when aiortc tries more than the first of each kind.
    """
    found = list(_usable(servers))
    selected = []
    for scheme in "stun", "turn":
        candidates = [entry for entry in found if entry[1].startswith(scheme)]
        if candidates:
            _, uri, server = min(candidates, key=lambda entry: entry[0])
            selected.append(RTCIceServer(uri, server.username, server.credential))
    return selected


def _usable(servers: Iterable[IceServer]) -> Iterator[tuple[int, str, IceServer]]:
    for server in servers:
        for uri in [server.urls] if isinstance(server.urls, str) else server.urls:
            try:
                parsed = parse_stun_turn_uri(uri)
            except ValueError:
                continue
            kind = ":".join(filter(None, (parsed["scheme"], parsed.get("transport"))))
            if kind in _PREFERENCE and parsed["port"] <= _MAX_PORT:
                yield _PREFERENCE[kind], uri, server


# ------------------------------------------------------------------------------ the SDP of the peer


_ADDRESS_FIELD = 4
"""The place of the address in a candidate line."""


def clean_description(sdp: str) -> str:
    """Return a peer's SDP without the candidates that have mDNS names.

    A browser hides its addresses behind mDNS names that end in `.local`. aiortc would look each of
    them up for a second, mostly in vain, while everything else waits. They are not needed: the
    browser knows the addresses of this process, and its first packet shows its own (a
    peer-reflexive candidate, RFC 8445, section 7.3.1.3).

    See the discussion in aiortc/aioice#26. Remove this filter, and the one in `read_candidate`,
    when aioice resolves names in the background and waits for peer-reflexive candidates.

    :raises ValueError: it describes anything but one data channel.
    """
    lines = sdp.splitlines()
    media = [line for line in lines if line.startswith("m=")]
    if len(media) != 1 or not media[0].startswith("m=application "):
        raise ValueError("the SDP must describe one data channel and nothing else")
    cleaned = [line for line in lines if not (line.startswith("a=candidate:") and _is_mdns(line))]
    if len(cleaned) < len(lines):
        # If no candidate is left, aiortc would give up before the peer's first packet arrives.
        cleaned = [line for line in cleaned if line != "a=end-of-candidates"]
    return "\r\n".join(cleaned) + "\r\n"


def read_candidate(candidate: Candidate) -> RTCIceCandidate | None:
    """Convert a candidate for aiortc; None if it has an mDNS name.

    :raises ValueError: it is malformed.
    """
    line = candidate.candidate.removeprefix("a=")
    if _is_mdns(line):
        return None
    read = candidate_from_sdp(line.removeprefix("candidate:"))
    read.sdpMid = candidate.sdp_mid
    # The SDP has one section only, and not every peer sends its index.
    read.sdpMLineIndex = 0 if candidate.sdp_m_line_index is None else candidate.sdp_m_line_index
    return read


def _is_mdns(line: str) -> bool:
    fields = line.split()
    return len(fields) > _ADDRESS_FIELD and fields[_ADDRESS_FIELD].lower().endswith(".local")
