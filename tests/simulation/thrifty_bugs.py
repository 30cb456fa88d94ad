"""Bugs of thrifty leaders (``wraft.core._consensus.extensions.thrifty``); see ``known_bugs``.

None of them breaks safety. The simulator finds those that delay entries for too long, or without a
quorum that has them. The scenario scripts show the others.
"""

from tests.simulation.known_bugs import Bug

PROMPT = ("promptness",)

THRIFTY_BUGS = (
    Bug(
        "a slow quorum stays selected",
        "_choose",
        "if present <= TOLERANCE * slowest:",
        "if True:",
        (),
    ),
    Bug(
        "a learner is selected for the quorum",
        "_choose",
        "in (configuration.voters, configuration.outgoing)",
        "in (sorted(configuration.members - {*configuration.outgoing}), configuration.outgoing)",
        PROMPT,
        "thrifty",
        first_seed=17,
    ),
    Bug(
        "the selected quorum lacks one of the two majorities in a joint configuration",
        "_choose",
        "in (configuration.voters, configuration.outgoing)",
        "in (configuration.voters,)",
        PROMPT,
        "thrifty",
        first_seed=16,
    ),
    Bug(
        "the selected quorum survives a configuration change",
        "start_sending",
        "or raft.configuration is not fast.configuration",
        "",
        PROMPT,
        "thrifty",
    ),
    Bug(
        "the other members wait for the next heartbeat",
        "hold_back",
        "leadership.batch_deadline = raft.now + raft.config.thrifty_delay",
        "pass",
        PROMPT,
        "thrifty",
    ),
    Bug(
        "every new entry restarts the delay of the other members",
        "hold_back",
        "leadership.batch_deadline == inf and ",
        "",
        PROMPT,
        "thrifty",
    ),
    Bug(
        "a member that is behind waits too",
        "_send_to_peers",
        "next_index > fast.sent_to_all",
        "True",
        PROMPT,
        "thrifty",
    ),
    Bug(
        "the other members wait although a selected one has a full window",
        "hold_back",
        "progress.next_index <= last or ",
        "",
        PROMPT,
        "thrifty",
    ),
    Bug(
        "a dead member keeps its old response time",
        "expected",
        "return max(self._average, now - self._unacknowledged[0][1])",
        "return self._average",
        (),
    ),
    Bug(
        "the leader ignores its own write latency",
        "_expected_time",
        "return fast.own_time.expected(raft.now)",
        "return 0.0",
        (),
    ),
    Bug(
        "only the selected quorum receives a read round",
        "hold_back",
        "if leadership.round_starts:",
        "if False:",
        (),
    ),
    Bug(
        "a follower that reads waits for delayed entries",
        "on_read",
        "leadership.batch_deadline = raft.now",
        "pass",
        (),
        shown_by="test_a_follower_that_reads_gets_the_entries_that_it_needs",
    ),
    Bug(
        "a follower that reads waits for a single delayed entry",
        "on_read",
        "next_index <= index",
        "next_index < index",
        (),
        shown_by="test_a_follower_that_reads_gets_the_entries_that_it_needs",
    ),
    Bug(
        "every read of a follower sends all delayed entries",
        "on_read",
        "and leadership.progress[origin].next_index <= index",
        "",
        (),
        shown_by="test_a_follower_that_needs_no_more_entries_gets_none",
    ),
    Bug(
        "the leader's own reads send delayed entries",
        "on_read",
        "        origin\n",
        "        not origin or origin\n",
        (),
        shown_by="test_a_read_of_the_leader_sends_no_entries",
    ),
    Bug(
        "a snapshot compacts delayed entries",
        "limit_compaction",
        "min(index, fast.sent_to_all)",
        "index",
        (),
    ),
)
