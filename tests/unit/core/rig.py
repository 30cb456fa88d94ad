"""A driver whose storage, transport and clock are lists and numbers in the test's hands."""

from collections.abc import Callable
from random import Random

from msgspec.structs import replace

from tests.keyvalue import KeyValue
from tests.unit.core.support import append, configured
from wraft.core import Config, NodeId, Role
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.log import Restored
from wraft.core._consensus.raft import Raft
from wraft.core._driver import inbound
from wraft.core._driver.assembly import Member, Ports
from wraft.core._driver.driver import Driver
from wraft.core._driver.health import StateHealth
from wraft.core._driver.peers.peers import NeededPeers
from wraft.core._driver.requests.durable_queue import DurableQueue
from wraft.core._driver.requests.proposals import Proposals
from wraft.core._driver.state.background import BackgroundRunner
from wraft.core._driver.trust import Trust
from wraft.core._state_machine.sessions import MAX_CLIENTS, SessionCommands, encode_session_commands
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._wire.codec import decode_any_message, encode_header, encode_message
from wraft.core._wire.messages import (
    AnyMessage,
    AppendReply,
    DriverMessage,
    Header,
    Message,
    VoteReply,
)
from wraft.core._wire.records import Incarnation

Done = Callable[[Exception | None], None]


class Rig:
    """The driver of one member. Writes are durable immediately unless it is `slow`.

    Its journal has the configuration, as entry 1 of term 1. Without voters it is a new member.
    """

    def __init__(
        self,
        voters: str = "a",
        *,
        node_id: NodeId = "a",
        configuration: Configuration | None = None,
        config: Config | None = None,
        state: KeyValue | None = None,
        max_clients: int = MAX_CLIENTS,
        incarnation: Incarnation | None = None,
        background: BackgroundRunner | None = None,
    ) -> None:
        self.config = config or Config()
        self.now = 100.0
        self.stored: list[bytes] = []
        """The records after the last checkpoint."""
        self.sync: list[bool] = []
        """Whether each record was synced."""
        self.checkpoints: list[bytes] = []
        self.waiting: list[Done] = []
        """The callbacks of writes that are not durable yet."""
        self.slow = False
        self.refusal: Exception | None = None
        """The storage refuses writes with this error."""
        self.sent: list[tuple[NodeId, Message]] = []
        """The messages of the algorithm."""
        self.payloads: list[bytes] = []
        self.unreachable: set[NodeId] = set()
        self.on_send: Callable[[], None] = lambda: None
        self.needed_peers: list[NeededPeers] = []
        self.pumped = 0
        self.on_pumped: Callable[[], None] = lambda: None
        """How often the pump has run."""
        self.state = state or KeyValue()
        self.machine = StateMachine(
            self.state, is_lazy=not self.config.switch_immediately, max_clients=max_clients
        )
        self.health = StateHealth()
        self.proposals = Proposals(self.config, "me", first=1)
        configuration = configuration or Configuration.of(voters)
        restored = Restored(node_id, sequence=1)
        if configuration.voters:
            configuration = replace(configuration, cluster=configuration.cluster or "c1")
            restored = Restored(node_id, 1, None, [configured(1, 1, configuration)], 2)
        restored.incarnation = incarnation or restored.incarnation
        self.raft = Raft(
            self.config,
            restored,
            rng=Random(1),
            now=self.now,
            release=self.machine.programs.releases.pinned,
        )
        self.trust = Trust(self.raft, self.machine, self.health)
        self.queue = DurableQueue(
            {}, self.machine, self.trust, self.config, client="queue", first=1
        )
        member = Member(
            restored=restored,
            raft=self.raft,
            machine=self.machine,
            trust=self.trust,
            proposals=self.proposals,
            queue=self.queue,
        )
        ports = Ports(
            storage=self,
            send=self.send,
            clock=lambda: self.now,
            pumped=self.count,
            on_needed_peers=self.needed_peers.append,
            background=background,
        )
        self.driver = Driver(member, ports)

    # --- storage and transport -----------------------------------------------------------------

    def append(self, record: bytes, done: Done, *, sync: bool) -> None:
        if self.refusal is None:
            self.stored.append(record)
            self.sync.append(sync)
        self._finish(done)

    def checkpoint(self, record: bytes, done: Done) -> None:
        if self.refusal is None:
            self.checkpoints.append(record)
            self.stored.clear()
        self._finish(done)

    def _finish(self, done: Done) -> None:
        if self.slow:
            self.waiting.append(done)
        else:
            done(self.refusal)

    def persist(self) -> None:
        """Complete all writes."""
        waiting, self.waiting = self.waiting, []
        for done in waiting:
            done(None)

    def send(self, peer: NodeId, payload: bytes) -> bool:
        if peer in self.unreachable:
            return False
        self.payloads.append(payload)
        message = decode_any_message(payload)
        if not isinstance(message, DriverMessage):
            self.sent.append((peer, message))
        self.on_send()
        return True

    def to(self, peer: NodeId) -> list[Message]:
        """Return the messages to a peer since the last call."""
        found = [message for name, message in self.sent if name == peer]
        self.sent = [item for item in self.sent if item[0] != peer]
        return found

    # --- inputs --------------------------------------------------------------------------------

    def count(self) -> None:
        self.pumped += 1
        self.on_pumped()

    def deliver(self, peer: NodeId, message: AnyMessage, header: Header | None = None) -> None:
        """Deliver a message, with this member's own header if none is given."""
        own = self.driver.peers.headers.encoded
        encoded = own if header is None else encode_header(header)
        inbound.deliver(self.driver, peer, encode_message(message, encoded))

    def submit(self, key: str = "k", value: str = "v", timeout: float = 5.0) -> list[object]:
        """Propose a Put. The returned list gets the answer."""
        answers: list[object] = []
        self.driver.submit(
            self.machine.codec.encode_command(KeyValue.put(key, value)), timeout, answers.append
        )
        return answers

    def wait(self, seconds: float) -> None:
        """Let time pass, with a tick at each deadline."""
        end = self.now + seconds
        while self.driver.deadline <= end:
            self.now = max(self.now, self.driver.deadline)
            self.driver.tick()
        self.now = end

    # --- roles ---------------------------------------------------------------------------------

    def lead(self) -> "Rig":
        """Become the leader of a, b and c, with all entries committed."""
        self.driver.tick()
        self.wait(self.raft.election_deadline - self.now)
        self.deliver("b", VoteReply(self.raft.term + 1, granted=True, pre=True))
        self.deliver("b", VoteReply(self.raft.term, granted=True, pre=False))
        self.accept()
        assert self.raft.role is Role.LEADER
        assert self.raft.applied_index == 2
        self.sent.clear()
        return self

    def accept(self, peer: NodeId = "b") -> None:
        """As the leader: a peer replies that it has the whole log."""
        self.deliver(peer, AppendReply(self.raft.term, True, self.raft.log.last_index))

    def follow(self) -> "Rig":
        """Follow "b" in term 1."""
        self.deliver("b", append(1, 1, 1))
        assert self.raft.leader == "b"
        self.sent.clear()
        return self

    def follow_in_next_term(self, leader: NodeId) -> None:
        """Follow another leader with the same log."""
        log = self.raft.log
        self.deliver(leader, append(self.raft.term + 1, log.last_index, log.last_term))


def alone(config: Config | None = None) -> Rig:
    """Make the leader of a cluster of one."""
    rig = Rig(config=config)
    rig.driver.tick()
    assert rig.raft.role is Role.LEADER
    return rig


def command(client: str, sequence: int, key: str, *, proposed_at: int = 0) -> bytes:
    """Return the data of an entry with a Put of "v"."""
    encoded = StateMachine(KeyValue()).codec.encode_command(KeyValue.put(key, "v"))
    return encode_session_commands(SessionCommands(client, sequence, 0, (encoded,), proposed_at))
