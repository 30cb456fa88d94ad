"""Five members that run `wraft.core`'s algorithm, and all that happens to them.

Each member executes what its `Raft` returns.
"""

from collections.abc import Callable, Mapping, Sequence
from math import inf
from random import Random
from typing import Final, NamedTuple

from msgspec import Struct

from visualization.simulation.actions import Action
from visualization.simulation.member import ScriptedMember
from visualization.simulation.network import Flight, Network
from wraft.core import Config, NodeId, Role
from wraft.core._consensus.configuration import Configuration, encode_configuration
from wraft.core._consensus.effects import Input, OperationRequested, Proposed, Received
from wraft.core._consensus.raft import Raft
from wraft.core._types import CONFIGURATION, Entry
from wraft.core._wire.codec import decode_message, encode_message
from wraft.core._wire.messages import ForwardedChange, MembersChange, Message
from wraft.core._wire.records import Step, encode_record

MEMBERS: Final = ("1", "2", "3", "4", "5")

VALUES: Final = "xyzuvwabcdefghijklmnopqrst"
"""The values that are written, in order. In prose, "x" reads better than "a"."""

CONFIG: Final = Config(
    heartbeat_interval=0.06,
    election_timeout=0.15,
    idle_after=inf,
    commit_save_delay=0,
    target_size=5,
    replacement_timeout=1e9,
    learner_timeout=1e9,
)
"""The election timeout is that of the paper (9.3). Automatic membership changes are off.
A stopped member knows what was committed."""


class Scenario(Struct, frozen=True):
    """How a history begins: the voters, and settings other than `CONFIG`."""

    voters: tuple[NodeId, ...] = MEMBERS
    config: Config = CONFIG


class View(NamedTuple):
    """What a step can change in a member, to compare it with the state after the step."""

    role: Role
    term: int
    voted_for: NodeId | None
    leader: NodeId | None
    log: tuple[Entry, ...]
    commit_index: int
    configuration: Configuration

    @property
    def end_of_log(self) -> tuple[int, int]:
        """The term and the index of the last entry, which say how new the log is (paper, 5.4.1)."""
        return (self.log[-1].term, self.log[-1].index) if self.log else (0, 0)


def view(raft: Raft) -> View:
    """Return the present state of a member."""
    entries = tuple(raft.log.slice(raft.log.first_index, raft.log.last_index + 1))
    return View(
        *(raft.role, raft.term, raft.voted_for, raft.leader),
        *(entries, raft.commit_index, raft.configuration),
    )


class Event(Struct, frozen=True):
    """Something that happened: an action, a timer, or a message that arrived or got lost."""

    time: float
    member: NodeId
    """"" if it concerns no single member."""
    cause: Action | Flight | None
    """None: the member's timer."""


class MemberStep(Event, frozen=True):
    """An event in which a member takes a step of the algorithm."""

    before: View
    after: View
    sent: tuple[Message, ...]


class World:
    """The members and their network at one time.

    :param seed: the same seed and the same actions give the same history
    """

    def __init__(self, seed: int, scenario: Scenario | None = None) -> None:
        self.scenario = scenario or Scenario()
        self.now = 0.0
        self.network = Network(MEMBERS, Random(f"{seed} network"))
        self.values = 0
        """How many values were written."""
        self._seed = seed
        self._starts = dict.fromkeys(MEMBERS, 0)
        self._sent: list[Message] = []
        self._members = {name: ScriptedMember(name, self._send) for name in MEMBERS}
        configuration = Configuration(tuple(sorted(self.scenario.voters)), cluster="simulated")
        first = Entry(1, 1, CONFIGURATION, encode_configuration(configuration))
        for name, member in self._members.items():
            if name in configuration.members:
                member.journal.append(encode_record(Step(2, 1, None, 0, (first,), commit_index=1)))
            self._start(name)

    # --- the members ----------------------------------------------------------------------------

    def raft(self, member: NodeId) -> Raft | None:
        """Return a member's consensus state; None: it is stopped."""
        return self._members[member].raft

    def running(self) -> dict[NodeId, Raft]:
        """Return the running members."""
        found = {name: member.raft for name, member in self._members.items()}
        return {name: raft for name, raft in found.items() if raft is not None}

    def leader(self) -> NodeId | None:
        """Return the leader of the newest term; None: nobody leads."""
        leaders = [
            (raft.term, name) for name, raft in self.running().items() if raft.role is Role.LEADER
        ]
        return max(leaders)[1] if leaders else None

    def log(self, member: NodeId) -> Sequence[Entry]:
        """Return the log of a member. A stopped one has it in its storage."""
        raft = self.raft(member)
        if raft is None:
            return self._members[member].journal.restore().entries
        return raft.log.slice(raft.log.first_index, raft.log.last_index + 1)

    def commit_index(self, member: NodeId) -> int:
        """Return up to which entry a member knows that its log is committed."""
        raft = self.raft(member)
        if raft is None:
            return self._members[member].journal.restore().commit_index
        return raft.commit_index

    def applied(self, member: NodeId) -> Sequence[bytes]:
        """Return the values that a member has applied since its start."""
        return self._members[member].applied

    # --- time -----------------------------------------------------------------------------------

    def next_time(self) -> float:
        """Return when something happens next, if nobody does anything."""
        return min(
            self.network.next_time(), *(member.deadline for member in self._members.values())
        )

    def run(self, until: float) -> Event | None:
        """Let time pass up to the next event, or to `until` if there is none before.

        :param until: a finite time, because there may be no further event
        """
        at = self.next_time()
        if at > until:
            self.now = max(self.now, until)
            return None
        self.now = max(self.now, at)
        if self.network.next_time() <= at:
            return self._receive(self.network.take(self.now))
        name = min(self._members, key=lambda member: (self._members[member].deadline, member))
        return self._step(name, None)

    def _receive(self, flight: Flight) -> Event:
        if flight.lost_at is not None or self.raft(flight.receiver) is None:
            return Event(self.now, flight.receiver, flight)
        # As in a real network, the receiver gets a copy.
        message = decode_message(encode_message(flight.message))
        return self._step(flight.receiver, flight, Received(flight.sender, message))

    def _step(self, name: NodeId, cause: Action | Flight | None, *inputs: Input) -> MemberStep:
        member = self._members[name]
        raft = member.raft
        assert raft is not None  # noqa: S101  (a stopped member has no deadline and no inputs)
        before = view(raft)
        self._sent = []
        member.step(self.now, *inputs)
        return MemberStep(self.now, name, cause, before, view(raft), tuple(self._sent))

    def _send(self, sender: NodeId, to: tuple[NodeId, ...], message: Message) -> None:
        self._sent.append(message)
        for receiver in to:
            self.network.send(self.now, sender, receiver, message)

    def _start(self, name: NodeId) -> None:
        self._starts[name] += 1
        rng = Random(f"{self._seed} member {name} start {self._starts[name]}")
        self._members[name].start(self.scenario.config, self.now, rng)

    # --- actions --------------------------------------------------------------------------------

    def act(self, action: Action) -> Event | None:
        """Do something to the cluster. None: it has no effect now."""
        handler = _HANDLERS.get(action.kind)
        if handler is not None:
            return handler(self, action)
        network = self.network
        target = action.target
        if action.kind == "heal":
            network.isolated.clear()
            network.group = frozenset()
        elif action.kind == "split":
            network.group = frozenset(target)
        elif action.kind == "lose":
            network.lose(self.now, int(target or 0))
        elif target not in MEMBERS:
            return None
        elif action.kind == "cut":
            network.isolated.add(target)
        elif action.kind == "join":
            network.isolated.discard(target)
        elif action.kind == "slow":
            network.slow.add(target)
        else:
            network.slow.discard(target)
        network.cut(self.now)
        return Event(self.now, target if target in MEMBERS else "", action)

    def _on_stop(self, action: Action) -> Event | None:
        if action.target not in self.running():
            return None
        self._members[action.target].crash()
        return Event(self.now, action.target, action)

    def _on_start(self, action: Action) -> Event | None:
        if action.target not in MEMBERS or action.target in self.running():
            return None
        self._start(action.target)
        return Event(self.now, action.target, action)

    def _on_timeout(self, action: Action) -> Event | None:
        raft = self.running().get(action.target)
        if raft is None or raft.role is Role.LEADER:
            return None
        raft.election_deadline = self.now
        return self._step(action.target, action)

    def _on_write(self, action: Action) -> Event | None:
        if action.target not in self.running():
            return None
        value = VALUES[self.values % len(VALUES)]
        self.values += 1
        return self._step(action.target, action, Proposed(self.values, value.encode()))

    def _on_members(self, action: Action) -> Event | None:
        """Ask the leader to make exactly these members voters."""
        name = self.leader()
        voters = set(action.target) & set(MEMBERS)
        if name is None or not voters:
            return None
        raft = self.running()[name]
        old = raft.configuration
        change = MembersChange(
            add=tuple(sorted(voters - set(old.voters))),
            remove=tuple(sorted(old.members - voters)),
        )
        self.values += 1
        request = ForwardedChange(f"change {self.values}", 1, change, old.change)
        return self._step(name, action, OperationRequested(request))


_HANDLERS: Final[Mapping[str, Callable[[World, Action], Event | None]]] = {
    "stop": World._on_stop,  # noqa: SLF001  (of the class above)
    "start": World._on_start,  # noqa: SLF001
    "timeout": World._on_timeout,  # noqa: SLF001
    "write": World._on_write,  # noqa: SLF001
    "members": World._on_members,  # noqa: SLF001
}
