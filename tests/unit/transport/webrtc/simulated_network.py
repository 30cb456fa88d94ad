"""Simulated introducers and WebRTC connections, with their faults.

They are deterministic: the same seed gives the same history.
"""

import itertools
import re
from collections.abc import Callable
from random import Random
from typing import Protocol

from tests.unit.transport.common.virtual_clock import VirtualClock
from tests.unit.transport.webrtc.simulated_introducer import SimulatedIntroducer
from wraft.transport.webrtc._mesh.peers import WebRTCSession
from wraft.transport.webrtc._signalling.signals import Candidate


class Owner(Protocol):
    """The member that a connection belongs to."""

    member: str
    dead: bool
    frozen: bool
    hint: str | None

    def postpone(self, arrival: Callable[[], None]) -> None:
        """Let something arrive when the member is not frozen any more."""


class SimulatedNetwork:
    """The introducers and the network. The public attributes are faults, and may change any time.

    :param introducers: their number
    """

    def __init__(self, seed: int = 0, introducers: int = 1) -> None:
        self.clock = VirtualClock()
        self.rng = Random(seed)
        self.introducers = {
            address: SimulatedIntroducer(self.clock, self.rng)
            for address in (f"ws://introducer{number}.example" for number in range(introducers))
        }
        self.introducer = next(iter(self.introducers.values()))
        """The first one."""
        self.connection_failures = 0.0
        self.description_delay = 0.002
        """Seconds to make an offer or an answer."""
        self.loses: Callable[[str, str, bytes], bool] = lambda sender, receiver, frame: False
        """Whether a frame from one member to another gets lost on an open channel."""
        self.connections: dict[str, SimulatedConnection] = {}
        self.numbers = itertools.count(1)


_UFRAG = re.compile("a=ice-ufrag:(.+)")


class SimulatedConnection:
    """A WebRTC connection. Its SDP has its name as ufrag; two that have each other's SDP open."""

    def __init__(self, owner: Owner, session: WebRTCSession, network: SimulatedNetwork) -> None:
        self.network = network
        self.owner = owner
        self.session = session
        self.name = f"connection{next(network.numbers)}"
        self.remote: SimulatedConnection | None = None
        self.is_open = False
        self.closed = False
        self._arrival = 0.0
        network.connections[self.name] = self

    @property
    def is_dead(self) -> bool:
        return self.closed or self.owner.dead

    def report(self, what: Callable[[], None], delay: float = 0.002) -> None:
        """Call later, unless the connection is closed by then."""
        self.network.clock.after(delay, lambda: None if self.is_dead else what())

    def make_offer(self) -> None:
        self._describe()

    def make_answer(self, sdp: str) -> None:
        self.remote = self._find(sdp)
        if self.remote is None:
            self.report(lambda: self.session.on_ended("a malformed offer"))
            return
        self._describe()

    def take_answer(self, sdp: str) -> None:
        remote = self._find(sdp)
        assert remote is not None
        assert remote.remote is self, "an answer to another offer"
        self.remote = remote
        if self.network.rng.random() >= self.network.connection_failures:
            self.network.clock.after(0.02, lambda: self._open_both(remote))

    def take_candidate(self, candidate: Candidate) -> None:
        assert self.remote is not None, "a candidate before its description"

    def _describe(self) -> None:
        if self.owner.hint is not None:
            self.session.hint = self.owner.hint
        fingerprint = ":".join(["AB"] * 32)
        sdp = f"a=ice-ufrag:{self.name}\r\na=ice-pwd:x\r\na=fingerprint:sha-256 {fingerprint}\r\n"
        candidate = f"candidate:1 1 udp 1 192.0.2.{self.network.rng.randrange(9)} 9 typ host"
        reports = [
            lambda: self.session.on_local_candidate(candidate, "0", 0),
            lambda: self.session.on_local_description(sdp),
        ]
        self.network.rng.shuffle(reports)  # a candidate can be found before the description
        for report in reports:
            self.report(report, self.network.description_delay)

    def _find(self, sdp: str) -> "SimulatedConnection | None":
        ufrag = _UFRAG.search(sdp)
        return self.network.connections.get(ufrag[1].rstrip()) if ufrag else None

    def _open_both(self, remote: "SimulatedConnection") -> None:
        if not (self.is_dead or remote.is_dead):
            self.is_open = remote.is_open = True
            for end in self, remote:
                end.report(end.session.on_opened, self.network.rng.uniform(0.0, 0.005))

    def transmit(self, frame: bytes) -> bool:
        if self.closed or not self.is_open or self.remote is None:
            return False
        remote, network = self.remote, self.network
        if network.loses(self.owner.member, remote.owner.member, frame):
            return True
        self._arrival = max(self._arrival, network.clock.now + network.rng.uniform(0, 0.003))
        network.clock.at(self._arrival, lambda: remote.arrive(frame))
        return True

    def arrive(self, frame: bytes) -> None:
        if self.owner.frozen:
            self.owner.postpone(lambda: self.arrive(frame))
        elif not self.is_dead:
            self.session.receive(frame)

    def buffered(self) -> int:
        return 0

    def close(self) -> None:
        if not self.closed:
            self.closed = True
            remote = self.remote
            if self.is_open and remote is not None:
                arrival = max(self._arrival, self.network.clock.now) + 0.001
                self.network.clock.at(arrival, remote.hang_up)

    def hang_up(self) -> None:
        if not self.is_dead:
            self.session.on_ended("the channel was closed")
