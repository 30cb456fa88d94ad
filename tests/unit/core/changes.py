"""Leaders whose members change."""

from collections.abc import Iterable

from msgspec.structs import replace

from tests.unit.core.support import Member
from wraft.core import Config, NodeId, Role
from wraft.core._consensus.configuration import Configuration, decode_configuration
from wraft.core._consensus.effects import OperationRequested, Output, PeersChanged, Received
from wraft.core._types import CONFIGURATION, Index
from wraft.core._wire.messages import ForwardedChange, MembersChange, OperationReply

of = Configuration.of
HEARTBEAT = Config().heartbeat_interval


def single_voter(learners: str = "", config: Config | None = None, cluster: str = "") -> Member:
    """Return the leader of a cluster with one voter. Its learners are connected."""
    member = Member(configuration=replace(of("a", learners), cluster=cluster), config=config)
    connect(member, learners)
    assert (member.raft.role, member.raft.commit_index) == (Role.LEADER, 2)
    return member


def settled(configuration: Configuration | None = None, config: Config | None = None) -> Member:
    """Return a leader whose peers have acknowledged the whole log: "b", "c", and the learner "d".

    The configuration is entry 1, and the last entry has index 3.
    """
    configuration = configuration or of("abc", "d")
    return Member([1], configuration=configuration, config=config).lead().settle()


def connect(member: Member, peers: Iterable[NodeId]) -> Output:
    """Change the connected peers."""
    return member.step(PeersChanged(frozenset(peers)))


def change(
    member: Member,
    *,
    add: str = "",
    demote: str = "",
    remove: Iterable[NodeId] = "",
    target_size: int | None = None,
    name: str = "me.1",
    attempt: int = 1,
    after: str = "",
    expected: Index = 0,
    by: NodeId = "",
) -> Output:
    """Request a change of the members.

    :param after: the name of the last change that the client knows
    :param by: the member that forwards the request; "" is this one
    """
    wanted = MembersChange(tuple(add), tuple(demote), tuple(remove), target_size)
    request = ForwardedChange(name, attempt, wanted, after, expected)
    return member.step(Received(by, request) if by else OperationRequested(request))


def members_of(configuration: Configuration) -> Configuration:
    """Return the configuration without its tombstones, target size and change."""
    return of(
        configuration.voters,
        configuration.learners,
        configuration.outgoing,
        configuration.demoted,
    )


def appended(out: Output) -> list[Configuration]:
    """Return the members of each configuration that a step has appended to the log."""
    entries = [] if out.write is None else out.write.entries
    return [
        members_of(decode_configuration(entry.data))
        for entry in entries
        if entry.kind == CONFIGURATION
    ]


def reply(out: Output) -> OperationReply:
    """Return the only reply of a step."""
    (reply,) = out.replies
    return reply
