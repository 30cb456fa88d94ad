"""A simulated network that loses, delays, duplicates and reorders messages, and has partitions.

Transports learn about connections and disconnections only after a delay.
"""

from collections import Counter
from collections.abc import Callable, Iterable
from functools import partial
from random import Random
from typing import NamedTuple

from msgspec import Struct

from wraft.core import NodeId, is_keeper
from wraft.core._wire.codec import decode_any_message
from wraft.core._wire.messages import VoteReply
from wraft.testing._simulation.profiles import Profile
from wraft.testing._simulation.schedule import RandomEvents, Schedule, random_delay

Link = tuple[NodeId, NodeId]
"""A directed edge of the network: (sender, receiver)."""

Reply = Callable[[bytes], object]
"""Sends a keeper's reply to the incarnation that made the request."""


class _LinkState(Struct):
    """Each link has its own generator, so that its n-th message does not depend on other links."""

    rng: Random
    sent: int = 0
    last_arrival: float = 0.0


class _Packet(NamedTuple):
    sender: NodeId
    receiver: NodeId
    payload: bytes
    clones: tuple[int, int]
    """The clone counts of the sender, and of the receiver when the sender last connected to it."""
    start: int
    """For traffic between a member and a keeper: the incarnation that made the request."""


class Network:
    """Carries payloads between the members.

    :param deliver: called with receiver, sender and payload. The receiver may have restarted since
        the payload was sent
    :param peers_changed: called with a member and its connected peers, some time after a change
    :param is_paused: returns whether a member is paused
    :param ask: called instead of `deliver` if the receiver is a keeper, with a reply callback
    """

    def __init__(
        self,
        schedule: Schedule,
        profile: Profile,
        events: RandomEvents,
        *,
        deliver: Callable[[NodeId, NodeId, bytes], None],
        peers_changed: Callable[[NodeId, frozenset[NodeId]], None],
        is_paused: Callable[[NodeId], bool] = lambda _: False,
        ask: Callable[[NodeId, NodeId, bytes, Reply], None] = lambda *_: None,
    ) -> None:
        self.counts: Counter[str] = Counter()
        self._schedule = schedule
        self._profile = profile
        self._events = events
        self._notice_rng = events.rng("news")
        self._deliver = deliver
        self._peers_changed = peers_changed
        self._is_paused = is_paused
        self._ask = ask
        self._links: dict[Link, _LinkState] = {}
        self._blocked: set[Link] = set()
        self._running: dict[NodeId, int] = {}
        """The incarnation of each running member."""
        self._connected: dict[NodeId, dict[NodeId, int]] = {}
        """The peers that each transport believes are connected, with their incarnations."""
        self._clones: Counter[NodeId] = Counter()
        """How often the storage of each member was replaced by an older image."""
        self._connected_clone: dict[Link, int] = {}
        """The receiver's value in `_clones` when the sender last connected to it."""

    # --- the true state ---------------------------------------------------------------------------

    def start(self, member: NodeId, incarnation: int) -> None:
        """A member has started; its transport has no peers yet."""
        self._running[member] = incarnation
        self._connected[member] = {}
        self._notify_later((member,))

    def stop(self, member: NodeId) -> None:
        del self._running[member]
        del self._connected[member]
        self._notify_later((member,))

    def clone(self, member: NodeId) -> None:
        """Record that a stopped member's storage was replaced with an older image.

        Messages in flight to the original are lost. Messages from the original, except votes, can
        still reach a peer that has not yet connected to the clone.
        """
        self._clones[member] += 1

    def block(self, links: Iterable[Link]) -> None:
        """Drop all messages on these links."""
        links = list(links)
        self._blocked.update(links)
        self._notify_later(sorted({member for link in links for member in link}))

    def unblock(self, links: Iterable[Link]) -> None:
        links = list(links)
        self._blocked.difference_update(links)
        self._notify_later(sorted({member for link in links for member in link}))

    def heal(self) -> None:
        """Unblock all links. Call it after `RandomEvents.stop`, which ends all other faults."""
        self._blocked.clear()
        self._notify_later(sorted(self._running))

    # --- messages ---------------------------------------------------------------------------------

    def send(self, sender: NodeId, receiver: NodeId, payload: bytes, start: int = 0) -> bool:
        """See `Transport.send`.

        :param start: if the sender is a keeper, the only incarnation that may receive the payload
        """
        if receiver not in self._connected[sender]:
            return False
        link = (sender, receiver)
        state = self._links.get(link)
        if state is None:
            state = self._links[link] = _LinkState(self._events.rng(f"{sender}.{receiver}"))
        state.sent += 1
        delay = random_delay(state.rng, self._profile.delay)
        draw = state.rng.random()
        extra = state.rng.random()
        clones = self._clones[sender], self._connected_clone.get(link, 0)
        packet = _Packet(sender, receiver, payload, clones, start or self._running[sender])
        if self._events.active:
            if link in self._blocked:
                self.counts["lost"] += 1
                return True
            if draw < self._profile.message_fault:
                fault = self._choose_fault(draw)
                if self._events.occurs(f"{fault}.{sender}.{receiver}.{state.sent}"):
                    return self._fail(fault, packet, delay, extra * self._profile.slow_delay)
        # Messages arrive in order, as on a data channel.
        state.last_arrival = max(self._schedule.now + delay, state.last_arrival)
        self._schedule.at(state.last_arrival, self._arrive, packet)
        return True

    def _choose_fault(self, draw: float) -> str:
        profile = self._profile
        for probability, fault in (
            (profile.loss, "lost"),
            (profile.full, "full"),
            (profile.slow, "slow"),
            (profile.duplicate, "duplicate"),
        ):
            if draw < probability:
                return fault
            draw -= probability
        return "reorder"

    def _fail(self, fault: str, packet: _Packet, delay: float, extra: float) -> bool:
        self.counts[fault] += 1
        if fault in ("slow", "duplicate"):
            self._schedule.after(delay + extra, self._arrive, packet)
        if fault in ("reorder", "duplicate"):
            self._schedule.after(delay, self._arrive, packet)
        return fault != "full"

    def _arrive(self, packet: _Packet) -> None:
        sender, receiver, payload, _, start = packet
        connected = receiver in self._running and (sender, receiver) not in self._blocked
        if is_keeper(sender):
            connected = connected and self._running[receiver] == start
        if connected and is_keeper(receiver):
            self._ask(receiver, sender, payload, partial(self.send, receiver, sender, start=start))
        elif connected and (not self._clones or self._reaches_clone(packet)):
            self._deliver(receiver, sender, payload)
        else:
            self.counts["lost"] += 1

    def _reaches_clone(self, packet: _Packet) -> bool:
        """Whether a message arrives although one end may have become a clone; see `clone`."""
        sender, receiver, payload, clones, _ = packet
        if clones[1] != self._clones[receiver]:
            return False
        if clones[0] == self._clones[sender]:
            return True
        message = decode_any_message(payload)
        is_vote = isinstance(message, VoteReply) and message.granted and not message.pre
        return self._connected_clone.get((receiver, sender)) != self._clones[sender] and not is_vote

    # --- what transports notice -------------------------------------------------------------------

    def _notify_later(self, members: Iterable[NodeId]) -> None:
        mean = self._profile.notice_delay if self._events.active else 0.01
        seen = set()
        for member in members:
            for other in sorted(self._running):
                pair = (min(member, other), max(member, other))
                if member != other and pair not in seen and not all(map(is_keeper, pair)):
                    seen.add(pair)
                    delay = random_delay(self._notice_rng, mean)
                    self._schedule.after(delay, self._notify, *pair)

    def _notify(self, first: NodeId, second: NodeId) -> None:
        """Tell both transports whether they are now connected to each other.

        A paused member does not connect to a clone, because it might send the clone replies to
        messages from the original.
        """
        if self._clones and (self._is_paused(first) or self._is_paused(second)):
            self._schedule.after(self._profile.delay, self._notify, first, second)
            return
        reachable = (
            first in self._running
            and second in self._running
            and (first, second) not in self._blocked
            and (second, first) not in self._blocked
        )
        for member, peer in ((first, second), (second, first)):
            connected = self._connected.get(member)
            if connected is None:
                continue
            if peer in connected and (not reachable or connected[peer] != self._running[peer]):
                del connected[peer]
                self._peers_changed(member, frozenset(connected))
            if reachable and peer not in connected:
                connected[peer] = self._running[peer]
                self._connected_clone[member, peer] = self._clones[peer]
                self._peers_changed(member, frozenset(connected))
