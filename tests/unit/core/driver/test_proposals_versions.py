"""Commands that need a newer version of the state than the cluster may use."""

from tests.unit.core.rig import Rig
from wraft.core.driver.proposals import Proposals
from wraft.core.errors import ClusterVersionTooLow, RaftError
from wraft.core.state_machine.sessions import Outcome
from wraft.core.wire.messages import TOO_NEW, Answer, StateVersions, encode_versions


def test_a_command_that_the_leader_may_refuse_has_its_own_batch() -> None:
    rig = Rig()
    proposals = Proposals.for_member(rig.config, "me", first=1)
    answers: list[Outcome | RaftError] = []
    for version in (0, 0, 2, 2, 0):
        proposals.add(b"x", 0.0, 5.0, answers.append, version)
    taken = [proposals.take(0.0, 0) for _ in range(4)]
    assert [each.request for each in taken] == [1, 3, 4, 5]
    assert [each.state_version for each in taken] == [0, 2, 2, 0]
    assert [each.state_version for each in proposals.retry_all(1.0)] == [0, 2, 2, 0]
    versions = encode_versions(StateVersions(1, {"a": 2, "b": 1}))
    proposals.on_answers([Answer(3, TOO_NEW, versions), Answer(3, TOO_NEW, versions)])
    proposals.on_answers([Answer(4, TOO_NEW, b"rubbish")])
    refused, other = answers
    assert isinstance(refused, ClusterVersionTooLow)
    assert (refused.needed, refused.version, refused.members) == (2, 1, {"b": 1})
    assert isinstance(other, ClusterVersionTooLow)
    assert len(proposals) == 3


def test_commands_that_are_given_up_before_they_have_a_batch_leave_nothing() -> None:
    proposals = Proposals.for_member(Rig().config, "me", first=1)
    answers: list[Outcome | RaftError] = []
    proposals.add(b"x", 0.0, 1.0, answers.append, 2)
    proposals.due(2.0)
    proposals.add(b"y", 2.0, 1.0, answers.append)
    assert proposals.take(2.0, 0).state_version == 0
