"""With a `BackgroundRunner`, a member does no work on its whole state between commands."""

from collections.abc import Callable
from typing import Any

import pytest
from msgspec.structs import replace

from tests.keyvalue import KeyValue
from tests.unit.core.cluster import node_with
from tests.unit.core.rig import Rig
from tests.unit.core.support import append
from tests.waiting import eventually
from wraft.core import Environment
from wraft.core._driver import control
from wraft.core._driver.agreement.pacer import Pacer
from wraft.core._protection import Mirror
from wraft.core._state_machine import Author, Evidence, Mark, StateMachine, decode_mark, encode_mark
from wraft.core._types import NOOP, Entry
from wraft.core._wire.codec import decode_any_message
from wraft.core._wire.messages import DigestReply, DigestRequest
from wraft.core._wire.records import DigestRecord, decode_record


class Runner:
    """Does the work immediately, and reports the result when the test says so."""

    min_bytes = 0

    def __init__(self) -> None:
        self.jobs: list[tuple[bytes, Callable[[bytes], None]]] = []
        self.is_working = False

    def start(self, work: Callable[[], bytes], done: Callable[[bytes], None]) -> Callable[[], None]:
        assert not self.jobs, "two images would take too much memory"
        self.is_working = True
        self.jobs.append((work(), done))
        self.is_working = False
        return self.jobs.clear

    def finish(self, *, fails: bool = False) -> None:
        result, done = self.jobs.pop()
        done(b"" if fails else result)


class LargeStatePacer(Pacer):
    pause = 1000.0


@pytest.fixture
def runner(monkeypatch: pytest.MonkeyPatch) -> Runner:
    # The leader marks no digests when it is idle, as if the state were large.
    monkeypatch.setattr("wraft.core._driver.agreement.marks.Pacer", LargeStatePacer)
    monkeypatch.setattr("wraft.core._driver.state.local_checks._LARGE_BYTES", 0)
    return Runner()


@pytest.fixture
def rig(runner: Runner) -> Rig:
    rig = Rig(background=runner)
    rig.driver.tick()
    rig.submit("first")
    control.request_snapshot(rig.driver)
    rig.submit("second")
    return rig


def record_blocking(monkeypatch: pytest.MonkeyPatch, runner: Runner) -> list[str]:
    """Return a list that gets the name of each whole-state step outside the runner."""
    steps: list[str] = []

    def watch(owner: type, name: str) -> None:
        original = getattr(owner, name)

        def watched(*arguments: Any) -> Any:
            steps.extend([] if runner.is_working else [name])
            return original(*arguments)

        monkeypatch.setattr(owner, name, watched)

    watch(StateMachine, "_save")
    watch(StateMachine, "digest")
    watch(Mirror, "check")
    return steps


def wait_for_job(rig: Rig, runner: Runner) -> None:
    rig.wait(1.5 * rig.config.compare_interval)
    assert runner.jobs


def marked_digests(rig: Rig) -> list[int]:
    entries = rig.raft.log.slice(rig.raft.log.first_index, rig.raft.log.last_index + 1)
    return [mark.index for entry in entries if (mark := decode_mark(entry)) and mark.digest]


def test_commands_continue_during_a_snapshot_a_digest_and_its_checks(
    rig: Rig, runner: Runner, monkeypatch: pytest.MonkeyPatch
) -> None:
    blocking, index = record_blocking(monkeypatch, runner), rig.raft.applied_index
    assert control.start_snapshot(rig.driver)
    for _ in range(10):
        assert rig.submit()
        if runner.jobs:
            runner.finish()
        rig.wait(rig.config.compare_interval / 2)
    assert rig.driver.journal.durable_snapshot_index == index
    assert marked_digests(rig)
    assert rig.machine.evidence.digested == marked_digests(rig)[-1]
    assert blocking == []


def test_a_failed_snapshot_is_taken_in_the_foreground(rig: Rig, runner: Runner) -> None:
    control.start_snapshot(rig.driver)
    rig.submit()
    runner.finish(fails=True)
    assert rig.driver.journal.durable_snapshot_index == rig.raft.applied_index


def test_a_failed_digest_is_computed_in_the_foreground(rig: Rig, runner: Runner) -> None:
    wait_for_job(rig, runner)
    rig.submit()
    runner.finish(fails=True)
    rig.wait(5 * rig.config.compare_interval)
    assert marked_digests(rig)


def test_a_second_request_gets_a_snapshot_of_its_own(rig: Rig, runner: Runner) -> None:
    control.start_snapshot(rig.driver)
    rig.submit()
    control.start_snapshot(rig.driver)
    runner.finish()
    runner.finish()
    assert rig.driver.journal.durable_snapshot_index == rig.raft.applied_index


def test_a_digest_displaces_a_snapshot_which_is_then_repeated(rig: Rig, runner: Runner) -> None:
    control.start_snapshot(rig.driver)
    wait_for_job(rig, runner)
    runner.finish()
    assert marked_digests(rig)
    runner.finish()
    assert rig.driver.journal.durable_snapshot_index >= marked_digests(rig)[-1]


def test_a_late_snapshot_does_not_remove_a_newer_digest(rig: Rig, runner: Runner) -> None:
    control.start_snapshot(rig.driver)
    rig.submit()
    rig.driver.parts.recorded.record_before_stop()
    runner.finish()
    assert any(isinstance(decode_record(record), DigestRecord) for record in rig.stored)


def test_the_snapshot_of_a_replaced_state_is_discarded(rig: Rig, runner: Runner) -> None:
    control.start_snapshot(rig.driver)
    rig.machine.restore(rig.machine.snapshot(with_evidence=True))
    runner.finish()
    assert len(rig.checkpoints) == 1
    runner.finish()
    assert len(rig.checkpoints) == 2


def test_a_follower_checks_a_mark_that_arrives_before_its_own_digest(
    runner: Runner, monkeypatch: pytest.MonkeyPatch
) -> None:
    rig = Rig("abc", background=runner).follow()
    author = Author(rig.machine.programs.runtime, has_digests=True)

    def deliver_mark(index: int, mark: Mark) -> None:
        entry = Entry(index, 1, NOOP, encode_mark(mark))
        rig.deliver("b", replace(append(1, index - 1, 1), entries=(entry,), commit_index=index))

    deliver_mark(2, Mark(author))
    control.request_snapshot(rig.driver)
    rig.machine.note_digest(1)
    assert rig.machine.noted_digest is not None
    wrong = rig.machine.noted_digest[1][:-8] + bytes(8)
    blocking = record_blocking(monkeypatch, runner)
    rig.deliver("b", DigestRequest(leader_term=1, round=1, index=2))
    deliver_mark(3, Mark(author, 2, 2, 0, wrong))
    runner.finish()
    replies = [
        reply for reply in map(decode_any_message, rig.payloads) if type(reply) is DigestReply
    ]
    assert [reply.differs for reply in replies] == [True]
    assert rig.health.replay_error is not None
    assert blocking == []


def test_a_late_digest_does_not_excuse_a_later_difference() -> None:
    evidence = Evidence()
    evidence.on_difference(6, 7, position=8)
    evidence.check_digest(Mark(Author(None), 5, 5, 0, b"digest"), 9, b"digest")
    assert (evidence.digested, evidence.difference, evidence.suspect_since) == (5, (6, 7), 8)


async def test_a_read_leaves_the_check_of_the_mirror_to_the_background(
    runner: Runner, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with node_with(
        KeyValue(), bootstrap=True, environment=Environment(background=runner)
    ) as node:
        await node.propose(KeyValue.put("k", "v"))
        node.admin.take_snapshot()
        blocking = record_blocking(monkeypatch, runner)
        await eventually(lambda: node.state and runner.jobs)
        assert blocking == []
        node.state.items["stray"] = "change"
        runner.finish(fails=True)
        assert node.state.items == {"k": "v"}
