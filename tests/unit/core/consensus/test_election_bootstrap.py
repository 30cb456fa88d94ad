"""The first election of members that start a cluster together."""

from collections import deque

from tests.unit.core.support import Member
from wraft.core.consensus.effects import PeersChanged, Received
from wraft.core.consensus.state import ExpectedBootstrap
from wraft.core.types import Role


def test_the_first_of_three_new_members_that_asks_becomes_their_leader() -> None:
    members = {name: Member(configuration=None, node_id=name) for name in "abc"}
    for name, member in members.items():
        member.raft.expected_bootstrap = ExpectedBootstrap(3, f"cluster of {name}")
        member.step(PeersChanged(frozenset("abc") - {name}))
    b = members["b"]
    outputs = deque([("b", b.wait()), ("b", b.out)])
    while outputs:
        sender, out = outputs.popleft()
        for send in out.sends:
            for peer in send.to:
                receiver = members[peer]
                outputs.append((peer, receiver.step(Received(sender, send.message))))
                if receiver.out is not outputs[-1][1]:  # the step after a write
                    outputs.append((peer, receiver.out))
    assert b.raft.role is Role.LEADER
    for member in members.values():
        assert member.raft.configuration.cluster == "cluster of b"
        assert member.raft.configuration.voters == ("a", "b", "c")
