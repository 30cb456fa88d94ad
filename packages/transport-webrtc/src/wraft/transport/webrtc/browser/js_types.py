"""The types of the JavaScript objects that the browser's transport uses.

An `on...` attribute takes a proxy of a Python function, or None to remove it.
"""

# ruff: noqa: N802, N815  (the names are JavaScript's)

from collections.abc import Awaitable
from typing import Any, Literal, Protocol


class Proxy(Protocol):
    """A Python function that JavaScript can call until it is destroyed."""

    def destroy(self) -> None: ...


class JsBytes(Protocol):
    """An ArrayBuffer or a Uint8Array."""

    def to_bytes(self) -> bytes: ...


class DataChannel(Protocol):
    """RTCDataChannel."""

    binaryType: str
    bufferedAmount: int
    bufferedAmountLowThreshold: int
    onopen: Proxy | None
    onmessage: Proxy | None
    onclose: Proxy | None
    onbufferedamountlow: Proxy | None

    def send(self, data: object) -> None: ...


class IceCandidate(Protocol):
    """RTCIceCandidate. JavaScript's null is neither a string nor a number in Python."""

    candidate: str
    sdpMid: object
    sdpMLineIndex: object


class NoCandidate(Protocol):
    """JavaScript's null, which comes after the last candidate."""

    def __bool__(self) -> Literal[False]: ...


class IceEvent(Protocol):
    """RTCPeerConnectionIceEvent."""

    candidate: IceCandidate | NoCandidate


class IceErrorEvent(Protocol):
    """RTCPeerConnectionIceErrorEvent. Some browsers leave the URL out."""

    url: object
    errorCode: int
    errorText: str


class SessionDescription(Protocol):
    """RTCSessionDescription."""

    sdp: str


class PeerConnection(Protocol):
    """RTCPeerConnection."""

    connectionState: str
    localDescription: SessionDescription
    onicecandidate: Proxy | None
    onicecandidateerror: Proxy | None
    onconnectionstatechange: Proxy | None

    def createDataChannel(self, label: str, options: object) -> DataChannel: ...
    def setLocalDescription(self) -> Awaitable[None]: ...
    def setRemoteDescription(self, description: object) -> Awaitable[None]: ...
    def addIceCandidate(self, candidate: object) -> Awaitable[None]: ...
    def getStats(self) -> Awaitable[object]: ...
    def close(self) -> None: ...


class PeerConnectionClass(Protocol):
    """The constructor of RTCPeerConnection."""

    def new(self, configuration: object) -> PeerConnection: ...


class WebSocket(Protocol):
    """WebSocket."""

    onopen: Proxy | None
    onmessage: Proxy | None
    onclose: Proxy | None

    def send(self, data: str) -> None: ...
    def close(self) -> None: ...


class WebSocketClass(Protocol):
    """The constructor of WebSocket."""

    def new(self, url: str) -> WebSocket: ...


class ObjectClass(Protocol):
    """`Object`."""

    fromEntries: Any


class JsonObject(Protocol):
    """`JSON`."""

    def stringify(self, value: object) -> str: ...


class Window(Protocol):
    """The module `js`, which has the page's global objects."""

    JSON: JsonObject
    Object: ObjectClass
    RTCPeerConnection: PeerConnectionClass
    WebSocket: WebSocketClass
