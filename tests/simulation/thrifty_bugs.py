"""Bugs of thrifty leaders (``wraft.core.consensus.extensions.thrifty``); see ``known_bugs``.

None of them breaks safety. The simulator finds those that delay entries for too long, or without a
quorum that has them. The scenario scripts show the others.
"""

from tests.simulation.known_bugs import Bug

PROMPT = ("promptness",)

THRIFTY_BUGS = (
    Bug(
        "a slow quorum stays selected",
        "_check_deadline",
        "late = now > fast.deadline",
        "late = False",
        (),
    ),
    Bug(
        "a learner is selected for the quorum",
        "_choose",
        "in (configuration.voters, configuration.outgoing)",
        "in (sorted(configuration.members - {*configuration.outgoing}), configuration.outgoing)",
        PROMPT,
        "thrifty",
    ),
    Bug(
        "the selected quorum lacks one of the two majorities in a joint configuration",
        "_choose",
        "in (configuration.voters, configuration.outgoing)",
        "in (configuration.voters,)",
        PROMPT,
        "thrifty",
    ),
    Bug(
        "the selected quorum survives a configuration change",
        "_check_deadline",
        "if late or raft.configuration is not fast.configuration:",
        "if late:",
        PROMPT,
        "thrifty",
    ),
    Bug(
        "the other members wait for the next heartbeat",
        "finish_sending",
        "fast.rest_deadline = raft.now + raft.config.thrifty_delay",
        "pass",
        PROMPT,
        "thrifty",
    ),
    Bug(
        "every new entry restarts the delay of the other members",
        "finish_sending",
        "if fast.rest_deadline == inf:",
        "if True:",
        PROMPT,
        "thrifty",
    ),
    Bug(
        "a member that is behind waits too",
        "holds_back_from",
        "progress.next_index > self.sent_to_all",
        "True",
        PROMPT,
        "thrifty",
    ),
    Bug(
        "the other members wait although a selected one has a full window",
        "_is_served",
        "return False",
        "pass",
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
        "start_sending",
        "fast.round_is_partial = True",
        "pass",
        (),
    ),
    Bug(
        "a follower that reads waits for delayed entries",
        "on_read",
        "self.rest_deadline = now",
        "pass",
        (),
        shown_by="test_a_follower_that_reads_gets_the_entries_that_it_needs",
    ),
    Bug(
        "a follower that reads waits for a single delayed entry",
        "on_read",
        "reader.next_index <= index",
        "reader.next_index < index",
        (),
        shown_by="test_a_follower_that_reads_gets_the_entries_that_it_needs",
    ),
    Bug(
        "every read of a follower sends all delayed entries",
        "on_read",
        " and reader.next_index <= index",
        "",
        (),
        shown_by="test_a_follower_that_needs_no_more_entries_gets_none",
    ),
    Bug(
        "the leader's own reads send delayed entries",
        "on_read",
        "origin and leadership.thrifty is not None:\n"
        "        leadership.thrifty.on_read(leadership.progress[origin],",
        "leadership.thrifty is not None:\n"
        "        for peer in leadership.progress.values(): leadership.thrifty.on_read(peer,",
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
