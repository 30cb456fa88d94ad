"""A simulated keeper, which runs the real `wraft.core._keeper` on virtual time and can crash."""

from collections import deque
from collections.abc import Callable
from random import Random

from msgspec.structs import replace

from wraft.core import NodeId
from wraft.core._keeper import Keeper, KeeperReply, KeeperRequest, MemoryKeeperStorage, is_removed
from wraft.core._types import timestamp_of
from wraft.core._wire.codec import decode_header, decode_message, encode_header, encode_message
from wraft.core._wire.messages import FetchReply, Header, Removal, VoteReply
from wraft.testing._invariants.base import Durable
from wraft.testing._simulation.network import Reply
from wraft.testing._simulation.profiles import Profile
from wraft.testing._simulation.schedule import EPOCH, Schedule, random_delay


class SimulatedKeeper:
    """A keeper across all its restarts. It handles requests one at a time.

    :param answered: called with this keeper, the member and the reply, before the reply is sent
    :param removed: called with the keeper's id when it must delete its data
    """

    def __init__(
        self,
        node_id: NodeId,
        schedule: Schedule,
        profile: Profile,
        rng: Random,
        *,
        answered: Callable[[SimulatedKeeper, NodeId, KeeperReply], None],
        removed: Callable[[NodeId], None],
    ) -> None:
        self.node_id = node_id
        self.storage = MemoryKeeperStorage()
        self.durable = Durable(node_id)
        """The storage, in the form in which the invariants see a member's."""
        self.incarnation = 0
        self.slow = False
        """Writes take `Profile.slow_write_delay`."""
        self.forgetful = False
        """Forget the leader, which lets any member campaign. Safety must hold regardless."""
        self._schedule = schedule
        self._profile = profile
        self._rng = rng
        self._answered = answered
        self._removed = removed
        self._rule: Keeper | None = None
        self._peers: frozenset[NodeId] = frozenset()
        self._requests: deque[tuple[NodeId, Header, KeeperRequest, Reply]] = deque()
        self._is_writing = False

    @property
    def running(self) -> bool:
        return self._rule is not None

    def start(self) -> None:
        """Start from the stored state, with no connections."""
        self.incarnation += 1
        self._rule = Keeper()

    def stop(self) -> None:
        """Crash. A write in progress becomes durable, but its reply is lost."""
        self._rule = None
        self._peers = frozenset()
        self._requests.clear()
        self._is_writing = False

    def peers_changed(self, peers: frozenset[NodeId]) -> None:
        assert self._rule is not None
        for gone in self._peers - peers:
            self._rule.on_disconnected(gone)
        self._peers = peers

    def deliver(self, sender: NodeId, payload: bytes, reply: Reply) -> None:
        request = decode_message(payload)
        if isinstance(request, KeeperRequest):
            self._requests.append((sender, decode_header(payload), request, reply))
            self._work()
        elif isinstance(request, Removal) and is_removed(
            self.storage.state, decode_header(payload), request
        ):
            self._schedule.after(0, self._removed, self.node_id)

    def answer(self, sender: NodeId, header: Header, request: KeeperRequest) -> KeeperReply | None:
        """Apply a request to the storage immediately. The keeper must be running."""
        assert self._rule is not None
        if self.forgetful:
            self._rule = Keeper()
        storage = self.storage
        durable = self.durable
        before = storage.state
        reply = self._rule.answer(storage, sender, header, request, self._schedule.now)
        if isinstance(reply, FetchReply):
            reply = replace(reply, time=timestamp_of(EPOCH + self._schedule.now))
        state = storage.state
        if state != before:
            if state.term != durable.term:
                has_voted = isinstance(reply, VoteReply) and reply.granted
                durable.term, durable.voted_for = state.term, sender if has_voted else None
            if state.snapshot is not None:
                durable.base_index, durable.base_term = state.base_index, state.snapshot.term
            durable.entries = list(storage.entries_from(state.base_index + 1))
        if reply is not None:
            self._answered(self, sender, reply)
        return reply

    def _work(self) -> None:
        while self._requests and not self._is_writing:
            sender, header, request, reply = self._requests.popleft()
            before = self.storage.state
            message = self.answer(sender, header, request)
            if message is None:
                continue
            payload = encode_message(message, encode_header(self.storage.state.header))
            if self.storage.state == before:
                reply(payload)
            else:
                self._is_writing = True
                mean = self._profile.slow_write_delay if self.slow else self._profile.write_delay
                delay = random_delay(self._rng, mean)
                self._schedule.after(delay, self._written, self.incarnation, reply, payload)

    def _written(self, incarnation: int, reply: Reply, payload: bytes) -> None:
        if self.running and incarnation == self.incarnation:
            self._is_writing = False
            reply(payload)
            self._work()
