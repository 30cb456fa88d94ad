"""A link between a client and a member, at either end."""

from collections.abc import Callable

from wraft.transport.common.events import LossReason
from wraft.transport.common.link.framing import IncarnationFrame
from wraft.transport.common.link.link import Link, LinkSettings
from wraft.transport.tcp.connection import Connection


class ClientLink:
    """One end of the link.

    :param on_connected: called once, when messages can be sent
    :param on_ended: called once with the reason, unless `close` ends the link
    """

    def __init__(
        self,
        connection: Connection,
        *,
        own: str,
        peer: str,
        settings: LinkSettings,
        clock: Callable[[], float],
        on_connected: Callable[["ClientLink"], None],
        on_ended: Callable[[str], None],
    ) -> None:
        self.on_message: Callable[[bytes], None] = _ignore
        """Takes each message. Set it in `on_connected`."""
        self.peer = peer
        """The id of the client or the member at the other end."""
        self._connection = connection
        self._on_connected = on_connected
        self._on_ended = on_ended
        self._link = Link(
            own,
            peer,
            connection,
            settings=settings,
            clock=clock,
            deliver=self._deliver,
            on_connected=self._connected,
            on_ended=self._ended,
            on_incarnation_frame=_ignore_frame,
        )
        self.tick = self._link.tick
        """Call it with the time every `ping_interval` seconds."""
        self.send = self._link.send
        """Send a message. False: too much waits, or it is too large, or the link has ended."""
        connection.receive = self._link.receive
        connection.on_drained = self._link.on_drained
        self._link.on_opened()

    def close(self, reason: str) -> None:
        """End the link, and tell the other end the reason. Idempotent."""
        self._link.close(reason)
        self._connection.close()

    def lose(self, detail: str) -> None:
        """The connection has ended."""
        self._link.end(LossReason.CLOSED, detail)

    def _deliver(self, _peer: str, message: bytes) -> None:
        self.on_message(message)

    def _connected(self, _link: Link) -> None:
        self._connection.settle()
        self._on_connected(self)

    def _ended(self, _link: Link, reason: LossReason, detail: str) -> None:
        self._connection.problem = detail if reason is LossReason.BYE else f"{reason}: {detail}"
        self._connection.close()
        self._on_ended(self._connection.problem)


def _ignore(_message: bytes) -> None:
    pass


def _ignore_frame(_link: Link, _frame: IncarnationFrame) -> None:
    pass
