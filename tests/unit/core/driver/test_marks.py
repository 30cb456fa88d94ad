"""Members with different versions of a library, in scripted histories on virtual time."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from wraft.core._commands import Outcome
from wraft.core._driver import control, stopping
from wraft.core._driver.view import view_of
from wraft.core._wire.messages import APPLIED, FAILED
from wraft.core.errors import OutcomeUnknown, StateFailed
from wraft.testing import PROFILES
from wraft.testing._simulation.cluster import SimulatedCluster
from wraft.testing._simulation.libraries import FIRST_KEY, ORIGINAL, UPGRADES

LIBRARIES = {library.name: library for library in UPGRADES}
BASE = FIRST_KEY + 6 - FIRST_KEY % 6
REFUSED, DISPUTED, ACCEPTED = BASE + 1, BASE + 2, BASE + 3
"""A laxer library accepts the first. A stricter one refuses the second."""


class Script:
    """Three members, of which `leader` and `follower` have these roles at the start."""

    def __init__(self):
        profile = replace(PROFILES["clean-upgrades"], kept=0.0, narrow_limits=0.0, thrifty=0.0)
        self.cluster = SimulatedCluster(0, profile, only=())
        self.cluster.corrupted.update(self.cluster.members)
        self.run(2.0)
        self.members = list(self.cluster.members.values())
        self.leader, self.follower, _ = sorted(
            self.members, key=lambda member: member.raft.leadership is None
        )

    def run(self, seconds, until=lambda: False):
        end = self.cluster.now + seconds
        while self.cluster.schedule.next_time < end and not until():
            self.cluster.run_next()

    def restart(self, library, *members, wait=2.0):
        for member in members:
            self.cluster.crash(member.node_id)
        for member in members:
            member.library = library
            self.cluster.start(member.node_id)
        self.run(wait)

    def store(self, member, key):
        replies = []
        member.submit(key, replies.append)
        self.run(5.0, lambda: replies)
        return replies[0]

    def read(self, member):
        """Return the values, or the error."""
        replies = []
        member.read(lambda error: replies.append(error or dict(member.ledger.values)))
        self.run(5.0, lambda: replies)
        return replies[0]


@pytest.fixture
def script():
    return Script()


@pytest.mark.parametrize(
    "library, key, status", [("stricter", DISPUTED, APPLIED), ("laxer", REFUSED, FAILED)]
)
def test_a_follower_that_disagrees_reports_the_leaders_result_and_adopts_its_state(
    script, library, key, status
):
    script.restart(LIBRARIES[library], script.follower)
    reply = script.store(script.follower, key)
    assert isinstance(reply, Outcome)
    assert reply.status == status
    script.run(3.0)
    assert script.read(script.follower) == ({key: key} if status == APPLIED else {})
    assert script.cluster.counts["repaired"] == 1


def test_a_follower_reports_the_value_that_the_leader_has_answered(script):
    script.restart(LIBRARIES["other values"], script.follower)
    assert script.follower.position(script.store(script.follower, DISPUTED)) == DISPUTED


@pytest.mark.parametrize("key, expected", [(REFUSED, str(REFUSED).encode()), (DISPUTED, None)])
def test_a_follower_asks_again_for_the_leaders_words_if_they_were_lost(
    script, monkeypatch, key, expected
):
    script.restart(LIBRARIES["other values"], script.follower)
    results, replies = type(script.leader.driver.parts.results), []
    with monkeypatch.context() as patch:
        patch.setattr(results, "send", lambda self: self._remote.clear())
        script.follower.submit(key, replies.append)
        script.run(0.3)
    script.run(5.0, lambda: replies)
    assert expected in replies[0].data if expected else script.follower.position(replies[0]) == key


def test_a_read_does_not_miss_a_write_that_has_failed_only_at_that_member(script):
    script.restart(LIBRARIES["stricter"], script.follower)
    script.store(script.leader, DISPUTED)
    assert isinstance(script.read(script.follower), StateFailed)


def test_a_read_without_digests_does_not_miss_a_write_that_has_failed_only_there(monkeypatch):
    monkeypatch.setattr("wraft.core._driver.trust.is_compared", lambda _state: False)
    script = Script()
    script.restart(LIBRARIES["stricter"], script.follower)
    script.store(script.leader, DISPUTED)
    assert isinstance(script.read(script.follower), StateFailed)


def test_reads_at_a_follower_succeed_while_commands_keep_being_refused(script):
    replies = []
    for number in range(40):
        at = script.cluster.now + number * 0.003
        script.cluster.schedule.at(at, script.leader.submit, REFUSED + 6 * number, lambda _: None)
        script.cluster.schedule.at(at, script.follower.read, replies.append)
    script.run(0.35)  # Less than the interval after which a read is retried.
    assert replies == [None] * 40


def keep_writing(script, key, seconds):
    """Store keys that are like this one, without a pause. Return the follower's reads meanwhile."""
    reads, follower = [], script.follower

    def read():
        follower.read(lambda error: reads.append(error or dict(follower.ledger.values)))

    for number in range(int(seconds / 0.004)):
        at = script.cluster.now + number * 0.004
        script.cluster.schedule.at(at, script.leader.submit, key + 6 * number, lambda _: None)
        if number % 10 == 0:
            script.cluster.schedule.at(at, read)
    script.run(seconds)
    return reads


@pytest.mark.parametrize(
    "library, key", [("other values", DISPUTED), ("laxer", REFUSED), ("laxer Python", REFUSED)]
)
def test_a_busy_follower_shows_nothing_that_its_leader_never_had(script, library, key):
    script.restart(LIBRARIES[library], script.follower)
    reads = keep_writing(script, key, 2.0)
    assert len(reads) > 30
    right = script.leader.ledger.values.items()
    assert all(isinstance(read, StateFailed) or read.items() <= right for read in reads)


def test_a_harmless_upgrade_locks_no_reader_out_under_load(script):
    script.restart(LIBRARIES["harmless"], script.follower)
    reads = keep_writing(script, ACCEPTED, 2.0)
    assert len(reads) > 45
    assert list(map(len, reads)) == sorted(map(len, reads))
    assert script.cluster.counts["read from a copy"] > 40


def test_equal_libraries_need_no_copy(script):
    assert len(keep_writing(script, ACCEPTED, 1.0)) >= 24
    assert not script.cluster.counts["read from a copy"]


def test_a_queue_reports_the_leaders_value(script):
    results = []
    script.follower.on_queue_result = lambda _key, result: results.append(result)
    script.restart(LIBRARIES["other values"], script.follower)
    script.follower.enqueue(DISPUTED)
    script.run(5.0)
    assert results == [DISPUTED]


def test_a_queue_reports_the_leaders_refusal_of_what_it_has_accepted(script):
    results = []
    script.follower.on_queue_result = lambda _key, result: results.append(result)
    script.restart(LIBRARIES["laxer"], script.follower)
    script.follower.enqueue(REFUSED)
    script.run(5.0)
    assert [type(result).__name__ for result in results] == ["Refused"]


def test_an_unmarked_write_locks_all_upgraded_members_out_until_one_is_reverted(script):
    script.store(script.leader, DISPUTED)
    script.restart(LIBRARIES["stricter"], *script.members, wait=4.0)
    for member in script.members:
        assert "may have had another effect" in str(script.read(member))
    script.restart(ORIGINAL, script.follower, wait=6.0)
    assert [script.read(member) for member in script.members] == [{DISPUTED: DISPUTED}] * 3


def test_a_groundless_doubt_ends_without_a_repair(script):
    script.store(script.leader, ACCEPTED)
    script.restart(LIBRARIES["harmless"], *script.members, wait=4.0)
    script.restart(ORIGINAL, script.follower, wait=6.0)
    assert [script.read(member) for member in script.members] == [{ACCEPTED: ACCEPTED}] * 3
    assert not script.cluster.counts["repaired"]


def test_a_leader_in_doubt_reports_no_result(script):
    script.store(script.leader, DISPUTED)
    script.restart(LIBRARIES["stricter"], *script.members, wait=0.0)
    script.run(4.0, lambda: script.cluster.leaders)
    leader = script.cluster.members[script.cluster.leaders[0]]
    assert isinstance(script.store(leader, ACCEPTED), OutcomeUnknown)


def test_a_member_whose_own_record_differs_adopts_a_state_that_the_marks_confirm(script):
    script.store(script.leader, DISPUTED)
    script.run(2.0)
    script.restart(LIBRARIES["other values"], script.follower, wait=0.0)
    script.run(6.0)
    assert script.read(script.follower) == {DISPUTED: DISPUTED}


def test_a_leader_marks_its_last_commands_before_it_stops(script):
    script.leader.submit(ACCEPTED, lambda _: None)
    stopping.close_term(script.leader.driver)
    script.run(1.0, lambda: stopping.is_term_closed(script.leader.driver))
    script.restart(LIBRARIES["harmless"], *script.members)
    assert script.read(script.follower) == {ACCEPTED: ACCEPTED}


def test_a_stopping_leader_waits_for_a_majority_that_is_about_to_reconnect(script):
    leader, cluster = script.leader, script.cluster
    followers = [member.node_id for member in script.members if member is not leader]
    for name in followers:
        cluster.crash(name, clean=True)
    script.run(1.0, lambda: not leader.raft.connected)
    leader.submit(ACCEPTED, lambda _: None)
    stopping.close_term(leader.driver)
    for name in followers:
        cluster.start(name)
    script.run(1.0, lambda: stopping.is_term_closed(leader.driver))
    script.restart(LIBRARIES["harmless"], *script.members)
    assert script.read(script.follower) == {ACCEPTED: ACCEPTED}


def test_commands_that_never_pause_are_marked_too(script):
    evidence = script.leader.driver.machine.evidence
    script.leader.driver.parts.rounds.on_change = lambda _now: None  # No round marks them.
    before = evidence.marked
    for key in range(ACCEPTED, ACCEPTED + 6 * 150, 6):
        script.store(script.leader, key)
    assert evidence.marked > before + 1


def test_a_leader_that_waits_for_an_operator_gives_nobody_its_results(script):
    trust = script.leader.driver.trust
    trust.has_digests = False
    trust.on_record_missed(1, 2, "its replay differs")
    script.run(1.0)
    script.leader.driver.machine._library = LIBRARIES["other values"]
    script.follower.storage.delay = lambda: 0.1  # The leader's answer would arrive first.
    assert script.follower.position(script.store(script.follower, DISPUTED)) == DISPUTED


def test_a_member_records_no_digest_of_another_runtimes_unconfirmed_commands(script):
    script.restart(LIBRARIES["other values"], script.follower)
    script.store(script.follower, DISPUTED)
    script.run(1.0, lambda: DISPUTED in script.follower.ledger.values)
    stopping.step_down(script.follower.driver)
    script.cluster.crash(script.leader.node_id)
    script.run(0.05)
    script.restart(ORIGINAL, *script.members, wait=0.0)
    assert script.follower.driver.health.error is None


def commit_before_the_first_mark(script):
    """Let an upgraded leader commit a command before its first mark.

    The old leader computes another value. Returns the old leader, the new one, and the third
    member, which is down.
    """
    cluster, old, new = script.cluster, script.leader, script.follower
    [third] = {*script.members} - {old, new}
    script.restart(LIBRARIES["other values"], new)
    control.transfer_leadership(old.driver, new.node_id, 1.0, lambda _: None)
    script.run(1.0, lambda: new.raft.leadership)
    cluster.crash(third.node_id)
    new.submit(DISPUTED, lambda _: None)
    control.transfer_leadership(
        new.driver, third.node_id, 1.0, lambda _: None
    )  # This delays its marks.
    script.run(1.0, lambda: old.ledger.values)
    assert old.ledger.values == {DISPUTED: DISPUTED}
    return old, new, third


def stop_with_a_snapshot(script, member):
    member.take_snapshot()
    script.run(0.05)
    assert member.raft.snapshot.index == member.raft.applied_index
    script.cluster.crash(member.node_id, clean=True)


def serve_without_a_digest(script, leader):
    """Return the disputed value at a new leader, and crash it."""
    script.run(4.0, lambda: leader.driver.health.vouches)
    leader.submit(ACCEPTED, lambda _: None)  # Commands do not pause, so no digest is due.
    value = script.read(leader)[DISPUTED]
    script.cluster.crash(leader.node_id)
    return value


def test_installing_the_leaders_library_does_not_confirm_the_values_in_a_snapshot():
    script = Script()
    old, new, third = commit_before_the_first_mark(script)
    stop_with_a_snapshot(script, new)
    script.restart(ORIGINAL, old, third, wait=0.0)
    old.driver.machine.note_digest = lambda *_: 0  # Earlier versions marked none here.
    assert serve_without_a_digest(script, old) == DISPUTED
    script.restart(LIBRARIES["other values"], third, wait=0.0)
    script.restart(ORIGINAL, new, wait=4.0)
    assert "may have had another effect" in str(script.read(new))
    script.restart(ORIGINAL, old, wait=6.0)
    assert [script.read(member)[DISPUTED] for member in script.members] == [DISPUTED] * 3


def test_values_that_a_leader_serves_from_its_earlier_library_survive_its_crash():
    script = Script()
    old, new, third = commit_before_the_first_mark(script)
    stop_with_a_snapshot(script, new)
    script.cluster.crash(old.node_id)
    script.restart(ORIGINAL, new, third, wait=0.0)
    assert serve_without_a_digest(script, new) == DISPUTED + 1
    script.restart(ORIGINAL, old, third, wait=4.0)
    assert isinstance(script.read(old), StateFailed)
    script.restart(ORIGINAL, new, wait=6.0)
    assert [script.read(member)[DISPUTED] for member in script.members] == [DISPUTED + 1] * 3


def test_a_member_without_a_leader_keeps_the_log_of_unconfirmed_values():
    script = Script()
    old, new, third = commit_before_the_first_mark(script)
    script.cluster.crash(new.node_id)
    script.run(2.0)
    old.take_snapshot()
    script.run(0.05)
    script.restart(LIBRARIES["other values"], old, third, wait=4.0)
    assert script.read(old) == {DISPUTED: DISPUTED + 1}


@pytest.mark.parametrize("library", ["other values", "stricter"])
def test_a_majority_with_another_library_keeps_a_write_whose_leader_is_lost(library):
    script = Script()
    followers = [member for member in script.members if member is not script.leader]
    for member in followers:
        script.restart(LIBRARIES[library], member)
    script.store(script.leader, DISPUTED)
    index = script.leader.raft.applied_index
    script.leader.submit(ACCEPTED, lambda _: None)  # This tells them that the first is committed.
    script.run(1.0, lambda: all(member.raft.applied_index >= index for member in followers))
    for member in followers:
        member.take_snapshot()
    script.cluster.crash(script.leader.node_id)
    script.run(0.05)
    script.restart(ORIGINAL, *followers, wait=4.0)
    assert script.read(script.follower)[DISPUTED] == DISPUTED


def test_a_busy_follower_with_another_library_stores_a_confirmed_snapshot():
    script = Script()
    follower, cluster = script.follower, script.cluster
    script.restart(LIBRARIES["harmless"], follower)
    script.leader.driver.parts.digests.pacer.size = 500_000  # As after the digest of a large state.
    start = cluster.now
    for number in range(500):
        at = start + number * 0.002
        cluster.schedule.at(at, script.leader.submit, ACCEPTED + 6 * number, lambda _: None)
    script.run(0.1)
    wanted = follower.raft.applied_index
    follower.take_snapshot()
    script.run(0.8, lambda: follower.raft.snapshot)
    assert wanted <= follower.raft.snapshot.index <= follower.driver.machine.evidence.digested
    script.restart(LIBRARIES["harmless"], follower, wait=4.0)
    assert script.read(follower) == script.read(script.leader)


def test_an_adopted_state_that_cannot_be_stored_yet_is_stored_later(script):
    driver = script.follower.driver
    driver.trust.on_outvoted("the state is not confirmed yet")
    driver.parts.snapshots.take(is_repaired=True)
    driver.trust.on_agreed()
    script.store(script.leader, ACCEPTED)
    script.run(1.0)
    assert script.follower.raft.snapshot is not None


@pytest.mark.parametrize("library", ["other values", "stricter"])
def test_the_writes_of_two_libraries_survive_the_loss_of_the_second_leader(library):
    script = Script()
    old, new = script.leader, script.follower
    script.store(old, DISPUTED)
    script.run(3.0)
    new.take_snapshot()
    script.run(0.05)
    script.restart(LIBRARIES[library], new)
    control.transfer_leadership(old.driver, new.node_id, 1.0, lambda _: None)
    script.run(2.0, lambda: new.driver.health.vouches)
    script.store(new, DISPUTED + 6)
    acknowledged = dict(new.ledger.values)
    script.cluster.crash(new.node_id)
    script.run(6.0)
    assert "at the last leader but not here, make it here too" in str(script.read(old))
    others = [member for member in script.members if member is not new]
    script.restart(LIBRARIES[library], *others, wait=4.0)
    assert script.read(old) == acknowledged


def test_members_that_missed_a_change_of_library_replay_with_each_library_in_turn():
    script = Script()
    cluster, old, new = script.cluster, script.leader, script.follower
    [third] = {*script.members} - {old, new}
    script.store(old, DISPUTED)
    script.run(3.0)
    new.take_snapshot()
    script.run(0.05)
    script.restart(LIBRARIES["other values"], new)
    cluster.crash(old.node_id)
    script.restart(LIBRARIES["other values"], third, wait=0.0)
    third.driver.parts.repair.fetch = lambda *_: None  # The leader is lost before it can repair it.
    script.run(4.0, lambda: new.driver.health.vouches)
    script.store(new, DISPUTED + 6)
    acknowledged = dict(new.ledger.values)
    cluster.crash(new.node_id)
    script.restart(ORIGINAL, old, third, wait=4.0)
    script.restart(LIBRARIES["other values"], old, third, wait=6.0)
    assert script.read(old) == acknowledged


def test_a_failure_that_the_next_leader_overrules_does_not_replace_the_log():
    script = Script()
    stricter = LIBRARIES["stricter Python"]
    for member in script.members:
        script.restart(stricter, member)
    [old] = [member for member in script.members if member.raft.leadership]
    new, third = (member for member in script.members if member is not old)
    old.driver.parts.marks._append = lambda *_, **__: (
        None
    )  # It crashes before it marks the failure.
    old.submit(DISPUTED, lambda _: None)
    script.run(1.0, lambda: old.driver.machine.evidence.failures)
    script.restart(ORIGINAL, new, third, wait=0.0)
    script.cluster.crash(old.node_id)
    script.run(4.0)
    assert script.read(new) == {DISPUTED: DISPUTED}
    script.restart(stricter, old, wait=0.0)
    old.driver.parts.repair.fetch = lambda *_: None
    script.run(2.0)
    for member in new, third:
        script.cluster.crash(member.node_id)
    script.restart(ORIGINAL, old, wait=0.0)
    assert (old.ledger.values, old.driver.health.error) == ({DISPUTED: DISPUTED}, None)


def test_a_deposed_leader_stops_only_once_its_successor_has_its_last_commands():
    script = Script()
    cluster, old = script.cluster, script.leader
    others = [member for member in script.members if member is not old]
    for member in others:
        script.restart(LIBRARIES["harmless"], member)
    old.submit(ACCEPTED, lambda _: None)
    cluster.pause(old.node_id, 5.0)
    script.run(5.0, lambda: any(member.raft.term > old.raft.term for member in others))
    cluster.resume(old.node_id, old.incarnation)
    script.run(1.0, lambda: not old.raft.leadership)
    stopping.close_term(old.driver)
    script.run(stopping.closing_timeout(old.driver), lambda: stopping.is_term_closed(old.driver))
    script.restart(LIBRARIES["harmless"], old, wait=4.0)
    assert [script.read(member) for member in script.members] == [{ACCEPTED: ACCEPTED}] * 3


@pytest.mark.parametrize("library", ["laxer", "laxer Python"])
def test_a_follower_says_that_it_has_a_command_which_its_leader_may_have_refused(script, library):
    follower = script.follower
    script.restart(LIBRARIES[library], follower)
    for key in ACCEPTED, REFUSED:
        assert not view_of(follower.driver).comparison.awaits_leader
        follower.submit(key, lambda _: None)
        script.run(1.0, lambda key=key: key in follower.ledger.values)
        assert view_of(follower.driver).comparison.awaits_leader
        script.run(3.0)
    assert script.read(follower) == {ACCEPTED: ACCEPTED}


def test_a_follower_with_its_leaders_runtime_awaits_no_confirmation(script):
    script.store(script.follower, ACCEPTED)
    assert not view_of(script.follower.driver).comparison.awaits_leader


def test_a_member_that_is_behind_gets_the_earlier_librarys_commands_as_a_snapshot():
    script = Script()
    cluster, old, new = script.cluster, script.leader, script.follower
    [third] = {*script.members} - {old, new}
    cluster.crash(third.node_id)
    script.store(old, DISPUTED)
    script.run(3.0)
    new.take_snapshot()
    script.run(0.05)
    script.restart(LIBRARIES["other values"], new)
    control.transfer_leadership(old.driver, new.node_id, 1.0, lambda _: None)
    script.run(2.0, lambda: new.driver.health.vouches)
    script.store(new, DISPUTED + 6)
    acknowledged = dict(new.ledger.values)
    cluster.crash(new.node_id)
    script.restart(LIBRARIES["other values"], third, wait=8.0)
    assert script.read(third) == acknowledged


def lead_with_an_adopted_state(script, prepare, library="stricter"):
    """Make a leader of a follower whose replay differs, and run until it is repaired."""
    new = script.follower
    script.store(script.leader, DISPUTED)
    script.run(3.0)
    script.restart(LIBRARIES[library], new, wait=0.0)
    new.driver.parts.repair.keep = lambda _state: prepare(new)
    script.run(1.0, lambda: new.raft.leader)
    control.transfer_leadership(script.leader.driver, new.node_id, 1.0, lambda _: None)
    script.run(1.0, lambda: new.driver.parts.findings.repairs)
    assert new.raft.leadership
    assert new.driver.parts.findings.repairs
    return new


def test_a_log_stays_replayable_if_the_new_librarys_leader_begins_its_term_in_doubt():
    script = Script()
    new = lead_with_an_adopted_state(script, lambda _new: None, "other values")
    assert script.store(new, DISPUTED + 6).status == APPLIED
    acknowledged = dict(new.ledger.values)
    script.cluster.crash(new.node_id)
    others = [member for member in script.members if member is not new]
    script.restart(LIBRARIES["other values"], *others, wait=8.0)
    assert script.read(script.leader) == acknowledged


def test_a_leader_marks_an_adopted_state_only_once_that_is_durable():
    script = Script()
    new = lead_with_an_adopted_state(script, lambda new: setattr(new.storage, "delay", lambda: 0.1))
    script.run(0.05)
    assert not new.driver.health.vouches
    assert script.store(new, ACCEPTED).status == APPLIED


def test_a_leader_serves_an_adopted_state_that_it_cannot_store():
    def fill(new):
        new.driver.journal.compaction._storage = SimpleNamespace(
            can_store_checkpoint=lambda _size: False, free_space=lambda: None
        )

    script = Script()
    assert script.store(lead_with_an_adopted_state(script, fill), ACCEPTED).status == APPLIED


def test_a_leaders_first_mark_confirms_a_replay_of_another_librarys_commands():
    script = Script()
    leader = script.leader
    others = [member for member in script.members if member is not leader]
    script.store(leader, ACCEPTED)
    leader.take_snapshot()
    script.run(0.005)  # It crashes before a digest is due.
    script.restart(LIBRARIES["harmless"], *script.members, wait=0.0)
    for member in others:
        member.driver.parts.repair.fetch = lambda *_: None  # The leader is lost before any repair.
        script.cluster.slow_clock(member.node_id, 2.0)
    script.run(2.0, lambda: leader.driver.health.vouches)
    assert script.store(leader, ACCEPTED + 6).status == APPLIED
    script.cluster.crash(leader.node_id)
    script.run(2.0)
    script.restart(LIBRARIES["harmless"], *others, wait=4.0)
    assert script.read(script.follower) == {ACCEPTED: ACCEPTED, ACCEPTED + 6: ACCEPTED + 6}
