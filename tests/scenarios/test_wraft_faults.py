"""The faults of WRaft, which this project replaces, do not occur here.

Each test describes one fault in the consensus or the storage of WRaft (github.com/shosti/wraft).
"""

from contextlib import AsyncExitStack

import pytest

from tests.keyvalue import KeyValue
from tests.scenarios.cluster import ScriptedCluster
from wraft.core import Node, Role
from wraft.core._consensus.effects import Received
from wraft.core._journal.records import restore
from wraft.core._state_machine.sessions import SessionCommands, encode_session_commands
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._types import COMMAND, Entry, Term
from wraft.core._wire.messages import AppendEntries, RequestVote, VoteReply
from wraft.core.errors import JournalDamaged, OutcomeUnknown
from wraft.core.interfaces import Journal
from wraft.core.memory import MemoryNetwork, MemoryStorage
from wraft.testing._simulation.ledgers import Append, Ledger

ID = "a" * 16


def elected() -> ScriptedCluster:
    """Three members; "a" leads in term 2, and no message is in flight."""
    cluster = ScriptedCluster("abc")
    cluster.elect("a")
    cluster.settle()
    return cluster


def test_entries_of_earlier_terms_are_committed_after_a_restart_of_all_members() -> None:
    """WRaft's leaders append no no-op, so that nothing was ever committed again."""
    cluster = elected()
    cluster.isolate("a")
    cluster.propose("a", b"old")
    cluster.crash(*"abc")
    cluster.heal()
    cluster.start(*"abc")
    cluster.elect("a")
    cluster.settle()
    assert cluster.applied("a") == [b"old"]


@pytest.mark.parametrize(
    "voter, candidate, elected",
    [
        ([1, 2, 2], [1, 2], False),
        ([1, 2, 2], [1, 1, 1, 1], False),
        ([1, 2, 2], [1, 3], True),
        ([1, 2, 2], [1, 2, 2], True),
    ],
)
def test_a_vote_compares_the_last_terms_and_then_the_lengths_of_the_logs(
    voter: list[Term], candidate: list[Term], elected: bool
) -> None:
    """WRaft compares only the length, and with the commit index: committed data was lost."""
    logs = {"a": candidate, "b": voter}
    cluster = ScriptedCluster("abc", logs=logs, terms=dict.fromkeys("abc", 3))
    cluster.crash("c")
    assert cluster.campaign("a") is elected


@pytest.mark.parametrize("log", [[], [1, 2, 2], [1, *[2] * 20]])
def test_a_follower_with_any_log_gets_that_of_the_leader(log: list[Term]) -> None:
    """WRaft crashes if the follower's log is empty, or has two conflicting entries."""
    cluster = ScriptedCluster("abc", logs={"a": [1, 3, 3], "b": log})
    cluster.elect("a")
    cluster.settle()
    assert cluster.terms("b") == [1, 3, 3, 4]


def test_a_second_command_does_not_wait_for_the_next_heartbeat() -> None:
    """In WRaft it waits, up to 100 ms."""
    cluster = elected()
    requests = [cluster.propose("a", b"1"), cluster.propose("a", b"2")]
    cluster.settle()  # no time passes
    assert all(cluster.answer("a", request) for request in requests)


def test_an_isolated_leader_steps_down() -> None:
    """WRaft's stays the leader forever."""
    cluster = elected()
    cluster.isolate("a")
    cluster.wait(2 * cluster.config.election_timeout)
    assert cluster.raft("a").leader is None


def test_votes_of_non_members_do_not_count() -> None:
    """WRaft counts every vote."""
    cluster = ScriptedCluster("abcx", voters="abc")
    cluster.crash("b", "c")
    assert not cluster.campaign("a")
    cluster.step("a", Received("x", VoteReply(2, granted=True, pre=True)))
    assert cluster.raft("a").role is Role.PRE_CANDIDATE


@pytest.mark.parametrize("member", ["a", "b"])
def test_a_term_and_its_vote_are_one_record(member: str) -> None:
    """WRaft stores them separately. After a crash between them, a member could vote twice."""
    records = elected().journal(member).records
    journals = [Journal(tuple(records[:length])) for length in range(2, len(records) + 1)]
    restored = [restore(journal, member) for journal in journals]
    assert {(state.term, state.voted_for) for state in restored} == {(1, None), (2, "a")}


def test_messages_of_older_terms_change_nothing() -> None:
    """In WRaft they reset the election timer, and make followers of candidates."""
    cluster = elected()
    raft = cluster.raft("b")
    before = (raft.role, raft.term, raft.leader, raft.election_deadline, cluster.terms("b"))
    cluster.now += cluster.config.election_timeout / 2
    cluster.step("b", Received("c", AppendEntries(1, 1, 1, 9, (Entry(2, 1, COMMAND, b"x"),))))
    cluster.step("b", Received("c", RequestVote(1, 9, 9, pre=False)))
    assert before == (raft.role, raft.term, raft.leader, raft.election_deadline, cluster.terms("b"))
    assert [message.term for message in cluster.undelivered("b", "c")] == [2, 2]  # type: ignore[union-attr]


def test_a_member_that_returns_does_not_depose_the_leader() -> None:
    """WRaft has no pre-vote: every window that was opened again caused an election."""
    cluster = elected()
    cluster.isolate("c")
    cluster.wait(10 * cluster.config.election_timeout)
    cluster.heal()
    cluster.wait(3 * cluster.config.election_timeout)
    assert (cluster.leaders, cluster.raft("c").term) == (["a"], 2)


def test_a_command_that_is_in_the_log_twice_is_applied_once() -> None:
    """WRaft applies a retried command twice."""
    machine = StateMachine(Ledger())
    command = machine.codec.encode_command(Append(7))
    data = encode_session_commands(SessionCommands("client", 1, 1, (command,)))
    assert machine.apply(data) == machine.apply(data)
    assert machine.state == Ledger([7])


def node(storage: MemoryStorage) -> Node[KeyValue]:
    return Node(
        KeyValue(),
        node_id=ID,
        storage=storage,
        transport=MemoryNetwork().transport(),
        bootstrap=True,
    )


async def test_a_refused_write_leaves_a_journal_that_can_be_restored() -> None:
    """WRaft stores the index before the entry. A member with a full storage never started again."""
    storage = MemoryStorage()
    async with node(storage) as member:
        await member.propose(KeyValue.put("key", "stored"))
        storage.quota = storage.size + 10
        with pytest.raises(OutcomeUnknown, match="quota"):
            await member.propose(KeyValue.put("key", "refused"))
    storage.quota = None
    async with node(storage) as member:
        assert await member.propose(KeyValue.put("key", "new")) == "stored"


async def test_a_damaged_record_is_detected() -> None:
    """WRaft's records have no checksum and no version."""
    storage = MemoryStorage()
    async with node(storage) as member:
        await member.propose(KeyValue.put("key", "value"))
    record = storage.records[2]
    for position in range(len(record)):
        damaged = bytearray(record)
        damaged[position] ^= 0x10
        storage.records[2] = bytes(damaged)
        async with AsyncExitStack() as stack:
            with pytest.raises(JournalDamaged, match="record 3 of"):
                await stack.enter_async_context(node(storage))
