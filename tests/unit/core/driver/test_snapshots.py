"""The pump takes snapshots, and installs those of the leader."""

from hashlib import sha256

import pytest

from tests.keyvalue import KeyValue
from tests.unit.core.rig import Rig, alone, command
from tests.unit.core.support import entry, lowered
from wraft.core import Config
from wraft.core._commands.outcomes import Outcome
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.log import Snapshot, prepare_snapshot
from wraft.core._driver import control
from wraft.core._driver.view import view_of
from wraft.core._state_machine.sessions import decode_session_commands
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._wire.messages import APPLIED, AppendEntries, AppendReply, Forward, InstallSnapshot
from wraft.core.errors import OutcomeUnknown
from wraft.core.status import status_of_member


def restored(data: bytes) -> object:
    machine = StateMachine(KeyValue())
    machine.restore(data)
    return machine.state


def test_a_requested_snapshot_contains_all_commands_of_the_step() -> None:
    rig = Rig("abc").lead()
    rig.machine.observers.on_applied = lambda _command, _result: control.request_snapshot(
        rig.driver
    )
    for number in range(3):
        rig.submit(str(number), "v")
    rig.driver.tick()
    rig.accept()
    snapshot = rig.raft.snapshot
    assert snapshot is not None
    assert len(rig.state.items) == 3
    assert (snapshot.index, restored(snapshot.data)) == (rig.raft.applied_index, rig.state)


def test_a_request_without_new_entries_does_not_prevent_later_snapshots() -> None:
    rig = Rig("abc", config=Config(snapshot_entries=3)).lead()
    control.request_snapshot(rig.driver)
    control.request_snapshot(rig.driver)
    assert len(rig.checkpoints) == 1
    for _ in range(50):
        rig.submit()
        rig.accept()
    assert len(rig.checkpoints) > 1


@lowered(SNAPSHOT_BYTES=1000)
def test_without_a_snapshot_the_member_continues_and_says_why(
    caplog: pytest.LogCaptureFixture,
) -> None:
    rig = alone(Config(snapshot_entries=3))
    rig.state.items["wrong type"] = 1  # type: ignore[assignment]
    for number in range(5):
        rig.submit(str(number), "v")
    assert (rig.driver.error, rig.checkpoints) == (None, [])
    assert "member a cannot compact its log: KeyValue holds a value" in caplog.text
    status = status_of_member(view_of(rig.driver))
    assert "Expected `str`" in str(status.log.compaction_error)
    del rig.state.items["wrong type"]
    rig.submit("k", "v" * 1000)
    assert (len(rig.checkpoints), status_of_member(view_of(rig.driver)).log.compaction_error) == (
        1,
        None,
    )


def test_a_snapshot_that_could_cause_an_election_is_logged(
    caplog: pytest.LogCaptureFixture,
) -> None:
    class Slow(KeyValue):
        def snapshot(self) -> bytes:
            rig.now += 0.7
            return b""

        def restore(self, data: bytes) -> None:
            raise NotImplementedError

    rig = Rig(state=Slow())
    rig.driver.tick()
    control.request_snapshot(rig.driver)
    assert "was blocked for 0.7 s" in caplog.text


@lowered(SNAPSHOT_BYTES=1000)
def test_a_state_without_a_size_is_compacted_above_the_quota_and_gets_the_alarm(
    caplog: pytest.LogCaptureFixture,
) -> None:
    rig = alone(Config(quota_bytes=10_000))
    rig.wait(1.0)
    rig.submit("large", "v" * 20_000)
    for _ in range(200):
        rig.submit("k", "v" * 1000)
    assert sum(map(len, rig.stored)) < 30_000
    usage = status_of_member(view_of(rig.driver)).quota
    assert (usage.alarm, usage.refuses_growth) == (True, False)
    assert caplog.text.count("does not count its size") == 1


def test_the_leaders_snapshot_replaces_the_state() -> None:
    """It may contain this member's proposals, so nobody knows whether they were applied."""
    rig = Rig("abc", max_clients=1).follow()
    answers = rig.submit("mine", "v")
    (forward,) = rig.to("b")
    assert isinstance(forward, Forward)
    machine = StateMachine(KeyValue(), max_clients=1)
    for client in "pq":
        machine.apply(command(client, 1, "k", proposed_at=9))
    image = prepare_snapshot(Snapshot(9, 1, 1, Configuration.of("abc"), machine.snapshot()))
    size = len(image.payload)
    rig.deliver("b", InstallSnapshot(1, 9, 1, size, image.digest, 0, image.payload))
    assert rig.state.items == {"k": "v"}
    assert rig.to("b") == [AppendReply(1, True, 9)]
    rig.deliver("b", AppendEntries(1, 9, 1, 10, (entry(10, 1, forward.proposals[0].data),)))
    assert [type(answer) for answer in answers] == [OutcomeUnknown]


def test_an_expired_proposal_is_proposed_again_and_applied_once() -> None:
    rig = Rig("abc", max_clients=1).follow()
    answers = rig.submit("mine", "v")
    (forward,) = rig.to("b")
    assert isinstance(forward, Forward)
    (first,) = forward.proposals
    others = tuple(entry(index, 1, command(f"c{index}", 1, "k", proposed_at=9)) for index in (2, 3))
    late = entry(4, 1, first.data)
    rig.deliver("b", AppendEntries(1, 1, 1, 4, (*others, late)))
    assert "mine" not in rig.state.items
    (again,) = [message for message in rig.to("b") if isinstance(message, Forward)]
    (second,) = again.proposals
    assert second.request == first.request
    assert decode_session_commands(second.data).proposed_at == 2
    rig.deliver("b", AppendEntries(1, 4, 1, 6, (entry(5, 1, second.data), entry(6, 1, first.data))))
    assert answers == [Outcome(APPLIED, b"\xc0")]


def test_a_snapshot_of_a_newer_version_is_reported(caplog: pytest.LogCaptureFixture) -> None:
    rig = Rig("abc").follow()
    payload = b"a newer format"
    digest = sha256(payload).digest()
    for _ in range(3):
        rig.deliver("b", InstallSnapshot(1, 9, 1, len(payload), digest, 0, payload))
    assert rig.driver.error is None
    assert "newer format: update this member" in rig.driver.peers.dropped.incompatible["b"]
    assert caplog.text.count("dropped a message from b") == 1
