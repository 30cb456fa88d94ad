"""Whole members get well-formed messages and requests with extreme values. None may halt.

Each case is a true message in which some values are replaced. Orders are left out, such as the
leader's `Removal`: who has the cluster key may give them. Evidence that a follower is a clone stops
that follower, so it has a test of its own.
"""

import asyncio
import selectors
from collections.abc import Awaitable, Callable, Iterator
from contextlib import AsyncExitStack
from functools import partial
from math import inf, nan
from random import Random
from types import SimpleNamespace
from typing import Any, NamedTuple, get_args

import msgspec
import pytest

from wraft.coordination import Coordination
from wraft.core import Config, Environment, Node, Role
from wraft.core._commands.dispatch import types_of_apply
from wraft.core._consensus.membership.other_clusters import own_header
from wraft.core._consensus.raft import Raft
from wraft.core._state_machine.sessions import SessionCommands
from wraft.core._wire import messages as raft_messages
from wraft.core._wire.codec import MESSAGE_VERSION
from wraft.core.memory import MemoryNetwork, MemoryStorage, MemoryTransport
from wraft.node import ALL_RIGHTS
from wraft.node._member import requests
from wraft.node._service import messages as client_messages
from wraft.node._service.client_server import ClientServer
from wraft.node._service.rights import Caller

CONFIG = Config(heartbeat_interval=0.25, election_timeout=1.0)
MEMBERS = tuple(letter * 16 for letter in "abc")
STRANGER = "f" * 16
MAX_PAYLOAD = 300_000
EXTREMES: dict[type, tuple[object, ...]] = {
    int: (-1, 0, 2**32 - 1, 2**32, 2**48, 2**52 - 1, 2**52, 2**62 - 1, 2**63 - 1, 2**64 - 1),
    float: (-inf, -1.0, 0.0, 5e-324, 1e308, inf, nan),
    str: ("", "\U0001f600" * 50, "x" * (MAX_PAYLOAD - 100), "x" * MAX_PAYLOAD * 4),
}

# --- values, and their extreme forms --------------------------------------------------------------


class Encoded(msgspec.Struct, array_like=True):
    """A value that its message contains as bytes."""

    value: Any


Place = tuple[int, ...]


def encoded(value: object) -> Any:
    return Encoded(value)


def parts_of(value: object) -> tuple[Any, ...]:
    if isinstance(value, msgspec.Struct):
        return msgspec.structs.astuple(value)
    return value if isinstance(value, tuple) else ()


def changes_of(value: object, place: Place = ()) -> Iterator[tuple[Place, object]]:
    """Yield each extreme for each number, text and list in this value."""
    for extreme in EXTREMES.get(type(value), ()):
        yield place, extreme
    if isinstance(value, tuple) and value and place:
        yield place, ()
        if isinstance(value[0], str):
            yield place, tuple(map(str, range(20_000)))
        else:
            yield place, (changed(value[0], {}),) * 20_000
    for position, part in enumerate(parts_of(value)):
        yield from changes_of(part, (*place, position))


def changed(value: Any, changes: dict[Place, object], place: Place = ()) -> Any:
    """Return the value with these changes, ready for the encoder."""
    if place in changes:
        return changes[place]
    parts = [changed(part, changes, (*place, at)) for at, part in enumerate(parts_of(value))]
    if isinstance(value, Encoded):
        return msgspec.msgpack.encode(parts[0])
    if isinstance(value, msgspec.Struct):
        return type(value)(**dict(zip(value.__struct_fields__, parts, strict=True)))
    return tuple(parts) if parts else value


# --- a cluster in virtual time --------------------------------------------------------------------


class VirtualSelector(selectors.DefaultSelector):
    """Does not wait, but moves its clock."""

    now = 0.0

    def select(self, timeout: float | None = None) -> list[Any]:
        assert timeout is not None, "a task waits for something that cannot happen"
        self.now += timeout + 1e-6
        return []


class VirtualLoop(asyncio.SelectorEventLoop):
    def __init__(self) -> None:
        self.clock = VirtualSelector()
        super().__init__(self.clock)

    def time(self) -> float:
        return self.clock.now


class Member(NamedTuple):
    node: Node[Any]
    transport: MemoryTransport
    server: ClientServer

    @property
    def raft(self) -> Raft:
        return self.node._started().raft


class Cluster:
    def __init__(self) -> None:
        self.members: list[Member] = []
        self.stack = AsyncExitStack()
        self.count = 0
        self._storages = [MemoryStorage() for _ in MEMBERS]
        self._errors: list[object] = []
        asyncio.get_running_loop().set_exception_handler(lambda _, why: self._errors.append(why))

    async def start(self) -> None:
        network = MemoryNetwork()
        self.members = []
        for name, storage in zip(MEMBERS, self._storages, strict=True):
            transport = network.transport(max_payload=MAX_PAYLOAD)
            node = Node(
                Coordination(),
                node_id=name,
                storage=storage,
                transport=transport,
                config=CONFIG,
                bootstrap=name == MEMBERS[0],
                environment=Environment(
                    rng=Random(f"{name} {self.count}"), clock=asyncio.get_running_loop().time
                ),
            )
            await self.stack.enter_async_context(node)
            owner: Any = SimpleNamespace(
                node=node,
                command_type=types_of_apply(node.state)[0],
                state_reference="",
                is_embedded=False,
                keeper_transport=None,
            )
            server = owner.client_server = ClientServer(partial(requests.handle_request, owner))
            server.start(node, ())
            self.members.append(Member(node, transport, server))
        await self.check("the start")

    @property
    def by_role(self) -> list[Member]:
        """The leader first."""
        return sorted(self.members, key=lambda member: member.raft.role is not Role.LEADER)

    async def check(self, case: str) -> None:
        """All members run, write, and have all entries."""
        await asyncio.sleep(0.01)
        self.count += 1
        for _ in range(200):
            if self._is_whole(case):
                break
            await asyncio.sleep(0.1)
        node = self.members[self.count % 3].node
        await node.propose(Coordination.put("count", str(self.count)))
        for _ in range(200):
            await asyncio.sleep(0.01)
            if self._is_whole(case):
                return
        pytest.fail(f"the cluster does not recover from {case}")

    def _is_whole(self, case: str) -> bool:
        assert not self._errors, case
        leader = self.by_role[0].raft
        for member in self.members:
            driver = member.node._started()
            assert (driver.error, driver.health.error) == (None, None), case
        return all(
            (raft.leader, raft.term, raft.applied_index, raft.amnesia.recovering)
            == (leader.node_id, leader.term, leader.log.last_index, False)
            and raft.configuration.voters == MEMBERS
            for raft in (member.raft for member in self.members)
        )

    async def check_snapshots(self, case: str) -> None:
        """All members store a snapshot, and start from it."""
        applied = [member.node.status().applied_index for member in self.members]
        for member in self.members:
            member.node.admin.take_snapshot()
        await asyncio.sleep(0.01)  # A timer may add an entry meanwhile.
        assert [member.node.status().log.snapshot_index for member in self.members] == applied, case
        await self.stack.aclose()
        await self.start()


def in_cluster(attack: Callable[[Cluster], Awaitable[None]]) -> None:
    async def main() -> None:
        cluster = Cluster()
        async with cluster.stack:
            await cluster.start()
            await attack(cluster)

    with asyncio.Runner(loop_factory=VirtualLoop) as runner:
        runner.run(main())


# --- what peers and clients send ------------------------------------------------------------------


def batch(cluster: Cluster, *of: object) -> Any:
    """The commands of a new client."""
    count = cluster.members[0].node._machine.sessions.command_count
    client = f"client {cluster.count}"
    return encoded(SessionCommands(client, 7, 7, tuple(map(encoded, of)), count))


TWO_COMMANDS = (Coordination.renew("a"), Coordination.renew("a"))


def messages_of(cluster: Cluster, raft: Raft) -> list[Any]:
    """One of each kind. As they are, they change nothing that matters."""
    m = raft_messages
    term, last, commit = raft.term, raft.log.last_index, raft.commit_index
    last_term, epoch = raft.log.last_term, raft.amnesia.memory_epoch
    change = m.MembersChange(add=(raft.node_id,), target_size=3)
    return [
        m.RequestVote(term, last, last_term, pre=False, transfer=True),
        m.VoteReply(term, granted=False, pre=False),
        m.AppendEntries(
            term, last - 1, raft.log.term_at(last - 1) or 0, commit, (raft.log.entry(last),)
        ),
        m.AppendReply(term, True, last, memory_epoch=epoch),
        m.AppendReply(term, False, last, last, last_term, memory_epoch=epoch),
        m.InstallSnapshot(term, last + 1, last_term, 100, bytes(32), 0, b"chunk"),
        m.SnapshotReply(term, bytes(32), 0, 0, memory_epoch=epoch),
        m.ReadIndex(1),
        m.ReadIndexReply(1, commit),
        m.TimeoutNow(term - 1),
        m.Forward((m.ForwardedProposal(7, batch(cluster, *TWO_COMMANDS)),)),
        m.ForwardReply(term, commit, (m.Answer(1, m.APPLIED),)),
        m.TransferRequest("name", 1, "nobody"),
        m.ForwardedChange(f"change {cluster.count}", 1, change, raft.configuration.change),
        m.OperationReply("name", 1, m.DONE),
        m.Removal(commit, term),
        m.Recovered(term, epoch),
        m.LogSurvey(),
        m.LogSummary(last, last_term, commit),
        m.Acknowledged(term, last, last_term),
        m.Greeting(3, commit),
        m.FetchLog(commit),
        m.FetchReply(term, last, last_term, commit, m.FetchLog(last), last_term),
        m.StateRequest(1, 0, 0),
        m.StateChunk(1, commit, 5, 0, b"chunk"),
        m.DigestRequest(term, 1000, commit),
        m.DigestReply(term, 1000, bytes(16), commit, warns=False),
        m.DigestVerdict(term, 1000, (raft.node_id,), (STRANGER,), commit),
        m.TimeRequest(1000, "ann"),
        m.TimeReply(1000, "no"),
        m.Datagrams((m.Datagram(b"data", raft.node_id, MEMBERS[0]),)),
    ]


def requests_of(cluster: Cluster) -> list[Any]:
    c, m = Coordination, client_messages
    claim = f"claim {cluster.count}"
    proposed = (
        (c.put("key", "1", ttl=1.0), c.put("key", "1", 0), c.delete("key", 1)),
        (c.delete_prefix("key"),),
        (c.claim(claim, "lock", "name", ttl=60.0), c.renew(claim), c.release(claim)),
        (c.enqueue("name", "item"), c.claim(claim, "queue", "name", ttl=1.0), c.finish(claim)),
    )
    asked = (c.entries(), c.holder("name"), c.progress(claim))
    called = (
        requests.Propose(b'{"type": "put", "key": "key", "value": "value"}', 1.0),
        requests.GetState(1.0),
        requests.ChangeMembers(1.0, demote=(STRANGER,) * 2, target_size=3),
        requests.ChangeMembers(1.0, add=(MEMBERS[0],), target_size=3),
        requests.Transfer(1.0, "nobody"),
        requests.Keep(1.0),
    )
    return [
        m.Propose(7, batch(cluster, *TWO_COMMANDS)),
        *(m.Propose(7, batch(cluster, *some)) for some in proposed),
        *(m.Ask(1, encoded(query), wait=True, method=type(query).__name__) for query in asked),
        *(m.Call(1, encoded(request)) for request in called),
        m.Forget(1),
        m.NextPage(),
    ]


class Route(NamedTuple):
    """Positions in `Cluster.by_role`."""

    sender: int | str
    receiver: int


ROUTES = {
    "leader to follower": Route(0, 1),
    "follower to leader": Route(1, 0),
    "follower to follower": Route(2, 1),
    "non-member to leader": Route("non-member", 0),
    "non-member to follower": Route("non-member", 1),
    "client to leader": Route("client", 0),
    "client to follower": Route("client", 1),
}


def values_on(cluster: Cluster, route: Route) -> list[Any]:
    """Pairs of a header or a `Hello`, and what follows it."""
    if route.sender == "client":
        hello = client_messages.Hello(f"client {cluster.count}", "Coordination")
        return [(hello, request) for request in requests_of(cluster)]
    raft = cluster.by_role[route.sender if isinstance(route.sender, int) else 0].raft
    header = own_header(raft)
    return [
        (header, message)
        for message in messages_of(cluster, raft)
        if not (route.sender == 0 and isinstance(message, raft_messages.Removal))
    ]


def shows_a_clone(route: Route, message: object, place: Place) -> bool:
    """Whether a change at this place can claim that a follower once knew more than it does now."""
    m = raft_messages
    if route == Route(1, 0) and isinstance(message, m.AppendReply | m.SnapshotReply):
        return place == (1, message.__struct_fields__.index("memory_epoch"))
    return route.sender == 0 and isinstance(message, m.Acknowledged) and place > (1, 0)


def harmless_changes(route: Route, value: Any) -> list[tuple[Place, object]]:
    return [change for change in changes_of(value) if not shows_a_clone(route, value[1], change[0])]


def payload_of(header: bytes, message: bytes) -> bytes:
    return MESSAGE_VERSION + bytes([len(header)]) + header + message


async def send(cluster: Cluster, route: Route, value: Any, changes: dict[Place, object]) -> None:
    """Send a value with these changes, and check the cluster."""
    first, second = map(msgspec.msgpack.encode, changed(value, changes))
    receiver = cluster.by_role[route.receiver]
    case = f"{value[1]!r:.200} with { ({at: f'{new!r:.30}' for at, new in changes.items()}) }"
    if route.sender == "client":
        link: Any = SimpleNamespace(send=lambda _: True, close=lambda _: None)
        served = receiver.server.serve(link, Caller("", "a test", ALL_RIGHTS))
        for message in (first, second, second):  # A repetition takes another path.
            served.on_message(message)
            await asyncio.sleep(0.01)
        await cluster.check(case)
        served.on_closed()
    elif len(first) < 256 and len(first) + len(second) < MAX_PAYLOAD:
        is_member = isinstance(route.sender, int)
        sender = cluster.by_role[int(route.sender)].node.node_id if is_member else STRANGER
        for _ in range(2):
            receiver.transport.deliver(sender, payload_of(first, second))
        await cluster.check(case)


# --- the tests ------------------------------------------------------------------------------------


def test_each_kind_of_message_is_tried() -> None:
    async def compare(cluster: Cluster) -> None:
        sent = messages_of(cluster, cluster.members[0].raft)
        assert set(map(type, sent)) == set(get_args(raft_messages.AnyMessage))
        kinds = {client_messages.Hello, *map(type, requests_of(cluster))}
        assert kinds == set(get_args(client_messages.FromClient))

    in_cluster(compare)


@pytest.mark.slow
@pytest.mark.parametrize("name", ROUTES)
def test_no_extreme_value_halts_a_member(name: str) -> None:
    route = ROUTES[name]

    async def attack(cluster: Cluster) -> None:
        for number, value in enumerate(values_on(cluster, route)):
            for place, extreme in harmless_changes(route, value):
                if number == 0 or place[0]:  # The header is the same for all.
                    await send(cluster, route, values_on(cluster, route)[number], {place: extreme})
            await cluster.check_snapshots(repr(value[1]))

    in_cluster(attack)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["leader to follower", "follower to leader"])
@pytest.mark.parametrize("extreme", EXTREMES[int])
def test_evidence_of_a_clone_stops_only_that_follower(name: str, extreme: int) -> None:
    route = ROUTES[name]

    async def attack(cluster: Cluster) -> None:
        leader, _, bystander = members = cluster.by_role
        sender = members[int(route.sender)].node.node_id
        for value in values_on(cluster, route):
            for place in sorted(dict(changes_of(value))):
                if shows_a_clone(route, value[1], place):
                    encoded_parts = map(msgspec.msgpack.encode, changed(value, {place: extreme}))
                    members[route.receiver].transport.deliver(sender, payload_of(*encoded_parts))
        await asyncio.sleep(1)
        await bystander.node.propose(Coordination.put("key", "1"))
        stopped = [member.node.status().error_type for member in (leader, members[1], bystander)]
        assert stopped in (["", "", ""], ["", "Superseded", ""])

    in_cluster(attack)


@pytest.mark.nightly
@pytest.mark.parametrize("seed", range(4))
def test_no_mix_of_extreme_values_halts_a_member(seed: int) -> None:
    rng = Random(seed)

    async def attack(cluster: Cluster) -> None:
        for _ in range(5):
            for _ in range(100):
                route = rng.choice(list(ROUTES.values()))
                value = rng.choice(values_on(cluster, route))
                changes = rng.sample(harmless_changes(route, value), rng.randint(2, 4))
                await send(cluster, route, value, dict(changes))
            await cluster.check_snapshots(f"seed {seed}")

    in_cluster(attack)
