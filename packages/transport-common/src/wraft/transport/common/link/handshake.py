"""The handshake of a link: both ends learn who the peer is, and that frames get through both ways.

Each end sends `Hello` once a round until its handshake is complete, and answers every `Hello` with
`Ready`. So it does not matter which of these frames are lost: as soon as frames get through both
ways, both handshakes are complete within one round.
"""

from wraft.transport.common.link.framing import PROTOCOL, FrameError, Hello


class IncompatibleProtocol(ValueError):
    """The peer speaks another version of the link protocol."""


class Handshake:
    """The handshake of the local `member` with `peer`.

    :param max_message: bytes of the largest message that the local member accepts
    :param introduces: it understands `Introduction`
    """

    def __init__(
        self, member: str, peer: str, max_message: int, *, introduces: bool = False
    ) -> None:
        self.hello = Hello(PROTOCOL, member, max_message, introduces)
        self.max_message = 0
        """Bytes of the largest message that both ends accept; 0 until the peer's hello."""
        self._peer = peer
        self._received: Hello | None = None
        self._ready = False

    @property
    def is_complete(self) -> bool:
        """Hello and ready were received. The peer can take messages."""
        return self._ready and self._received is not None

    @property
    def peer_introduces(self) -> bool:
        """The peer understands `Introduction`."""
        return self._received is not None and self._received.introduces

    def on_hello(self, hello: Hello) -> None:
        """Take a hello of the peer. The caller answers it with a ready.

        :raises FrameError: it is another member's, or differs from the one before.
        :raises IncompatibleProtocol: the peer speaks another version.
        """
        if hello == self._received:
            return
        if self._received is not None:
            raise FrameError("a second hello that differs from the first")
        if hello.protocol != PROTOCOL:
            raise IncompatibleProtocol(
                f"the peer speaks version {hello.protocol} of the link protocol, this member"
                f" version {PROTOCOL}"
            )
        if hello.member != self._peer:
            raise FrameError(f"a hello of another member, {hello.member[:40]!r}")
        self._received = hello
        self.max_message = min(hello.max_message, self.hello.max_message)

    def on_ready(self) -> None:
        """Take a ready: the peer has received the local hello."""
        self._ready = True

    def on_message(self) -> None:
        """Take the first message. It stands for a ready that was lost.

        The peer sends messages only when it has received the local hello.

        :raises FrameError: the peer has not sent its hello.
        """
        if self._received is None:
            raise FrameError("a message before the hello")
        self._ready = True
