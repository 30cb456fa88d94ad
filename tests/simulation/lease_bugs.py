"""Bugs of read leases, by which a leader answers reads with old state; see ``known_bugs``.

An empty ``caught_by`` means that only a rare history shows the bug. The scenario scripts show all.
"""

from tests.simulation.known_bugs import Bug

STALE = ("linearizable reads", "linearizability")

LEASE_BUGS = (
    Bug(
        "the lease lasts longer than the voters' promise",
        "holds",
        "now - started < length",
        "now - started < 2 * length",
        (),
        "leases",
    ),
    Bug(
        "the lease starts with the reply instead of the request",
        "on_append_reply",
        "reads.on_acknowledged(leadership, progress, message.read_round)",
        "reads.on_acknowledged(leadership, progress, message.read_round)\n"
        "        leadership.lease.start_round("
        "message.read_round, raft.now, raft.config.read_lease)",
        (),
        "leases",
    ),
    Bug(
        "the lease survives a leadership transfer",
        "advance",
        "leadership.lease.end()",
        "pass",
        STALE,
        "leases",
    ),
    Bug(
        "a leader uses its lease before it has committed an entry of its term",
        "_has_lease",
        "raft.commit_index >= leadership.term_start",
        "True",
        STALE,
        "leases",
    ),
    Bug(
        "a minority renews the lease",
        "holds",
        "number <= acknowledged",
        "True",
        STALE,
        "leases",
    ),
    Bug(
        "a learner renews the lease",
        "acknowledged_round",
        "quorum_reached(raft, leadership, leadership.read_round, _READ_ROUND)",
        "max(map(_READ_ROUND, leadership.progress.values()), default=leadership.read_round)",
        STALE,
        "leases",
    ),
    Bug(
        "a leader that is no longer a voter keeps its lease",
        "_has_lease",
        "raft.node_id in raft.configuration.all_voters",
        "True",
        (),
        "leases",
    ),
    Bug(
        "a restarted voter votes before its old promise has expired",
        "__init__",
        "now if config.read_lease and not alone else -inf",
        "-inf",
        (),
        "leases",
    ),
    Bug(
        "a voter breaks its promise when it sees a newer term",
        "hears_leader",
        "self.leader is not None or self.config.read_lease > 0",
        "self.leader is not None",
        (),
        "leases",
    ),
    Bug(
        "a voter breaks its promise within the same term",
        "on_request_vote",
        "and (message.transfer or not raft.hears_leader())",
        "",
        (),
        "leases",
    ),
    Bug(
        "a voter breaks its promise when its connection to the leader ends",
        "on_disconnected",
        "if raft.leader not in lost or raft.config.read_lease:",
        "if raft.leader not in lost:",
        STALE,
        "leases",
    ),
    Bug(
        "a read after a timeout uses a clock value from before the timeout",
        "_make_steps",
        "``state.read_lease``.\n        now = self._now = self.clock()",
        "``state.read_lease``.",
        (),
        shown_by="test_a_read_after_a_timeout_uses_a_new_clock_value",
    ),
)
