"""Two ends of a link and their channels, for the tests of links."""

from collections import deque

from wraft.transport.common import ConnectionSettings, LossReason
from wraft.transport.common.framing import WHOLE, IncarnationFrame, decode
from wraft.transport.common.peer_protocol import PeerProtocol

ONE, TWO = "1" * 16, "2" * 16
LARGE = bytes(range(256)) * 1200
"""A message of five frames."""


class FakeChannel:
    """Holds the frames that it is given."""

    def __init__(self) -> None:
        self.frames: deque[bytes] = deque()
        self.works = True

    def transmit(self, frame: bytes) -> bool:
        if self.works:
            self.frames.append(frame)
        return self.works

    def buffered(self) -> int:
        return sum(map(len, self.frames))


class End:
    """One end of a link, and what it reports."""

    def __init__(self, member: str, peer: str, settings: ConnectionSettings) -> None:
        self.now = 0.0
        self.channel = FakeChannel()
        self.delivered: list[bytes] = []
        self.connected = 0
        self.first_message: bytes | None = None
        """Sent as soon as the link is connected."""
        self.ended: list[tuple[LossReason, str]] = []
        self.incarnation_frames: list[IncarnationFrame] = []
        self.link = PeerProtocol(
            member,
            peer,
            self.channel,
            settings=settings,
            clock=lambda: self.now,
            deliver=self._deliver,
            on_connected=self._on_connected,
            on_ended=self._on_ended,
            on_incarnation_frame=lambda link, frame: self.incarnation_frames.append(frame),
        )

    def _deliver(self, peer: str, payload: bytes) -> None:
        assert self.link.connected
        assert peer == self.link.peer
        self.delivered.append(payload)

    def _on_connected(self, link: PeerProtocol) -> None:
        assert link.connected
        self.connected += 1
        if self.first_message is not None:
            assert link.send(self.first_message)

    def _on_ended(self, link: PeerProtocol, reason: LossReason, detail: str) -> None:
        assert not link.connected
        self.ended.append((reason, detail))

    @property
    def reasons(self) -> list[LossReason]:
        return [reason for reason, _ in self.ended]

    def pass_on(self, other: "End", count: int | None = None) -> None:
        """Deliver what is in the channel, or the first frames of it."""
        for _ in range(len(self.channel.frames) if count is None else count):
            other.link.receive(self.channel.frames.popleft())

    def take_frames(self) -> list[object]:
        """Empty the channel. Return its frames decoded, and a whole message as its payload."""
        frames: list[object] = [
            frame[1:] if frame[0] == WHOLE else decode(frame) for frame in self.channel.frames
        ]
        self.channel.frames.clear()
        return frames


def make_ends(settings: ConnectionSettings | None = None) -> tuple[End, End]:
    """Make two ends whose channel is not open yet."""
    settings = settings or ConnectionSettings()
    return End(ONE, TWO, settings), End(TWO, ONE, settings)


def make_open(settings: ConnectionSettings | None = None) -> tuple[End, End]:
    """Make two ends that have sent their first hello."""
    one, two = make_ends(settings)
    one.link.on_opened()
    two.link.on_opened()
    return one, two


def make_connected(settings: ConnectionSettings | None = None) -> tuple[End, End]:
    one, two = make_open(settings)
    exchange(one, two)
    assert one.connected == two.connected == 1
    return one, two


def exchange(one: End, two: End) -> None:
    """Deliver everything, until both channels are empty."""
    while one.channel.frames or two.channel.frames:
        one.pass_on(two)
        one.link.on_drained()
        two.pass_on(one)
        two.link.on_drained()
