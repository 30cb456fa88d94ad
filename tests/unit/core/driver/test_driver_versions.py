"""Reads of a state that is out of date, and commands that some members cannot apply."""

import pytest

from tests.unit.core.outdated import UNREADABLE, outdated
from tests.unit.core.rig import Rig
from wraft.core.errors import StateFailed
from wraft.core.wire.messages import TOO_NEW, Forward, ForwardedProposal, ForwardReply


def test_reads_are_refused_if_the_state_cannot_apply_an_entry() -> None:
    rig, reads = outdated()
    with pytest.raises(StateFailed, match="entry 3"):
        rig.driver.read(5.0, reads.append)


def test_the_leader_checks_only_commands_that_need_a_newer_version_than_is_applied() -> None:
    rig = Rig("abc").follow()
    rig.machine.version = 1
    for version in (1, 2):
        rig.driver.submit(b"x", 5.0, lambda _: None, version)
        rig.driver.tick()
    forwards = [message for message in rig.to("b") if isinstance(message, Forward)]
    assert [forward.proposals[0].state_version for forward in forwards] == [0, 2]


def test_an_older_leader_refuses_a_command_that_it_cannot_read() -> None:
    rig = Rig("abc").lead()
    rig.deliver("c", Forward((ForwardedProposal(1, UNREADABLE), ForwardedProposal(2, b"", 3))))
    replies = [reply for reply in rig.to("c") if isinstance(reply, ForwardReply)]
    answers = [answer for reply in replies for answer in reply.answers]
    assert sorted((each.request, each.status) for each in answers) == [(1, TOO_NEW), (2, TOO_NEW)]


def test_a_follower_leaves_the_answer_to_the_leader() -> None:
    rig = Rig("abc").follow()
    rig.deliver("c", Forward((ForwardedProposal(1, UNREADABLE),)))
    assert rig.to("c") == [ForwardReply(1, 0, ())]
