"""Bugs of proposals, retries and reads; see `known_bugs`."""

from tests.mutants.core.known_bugs import Bug

READS = ("linearizable reads",)

CLIENT_BUGS = (
    Bug(
        "a retried command is applied twice",
        "find_outcomes",
        "= session.outcomes, batch.first",
        "= {}, batch.first",
        ("exactly once",),
        "lossy-network",
        first_seed=13,
    ),
    Bug(
        "a reply to an earlier incarnation resolves a new request",
        "__init__",
        "self._next = self._oldest = first",
        "self._next = self._oldest = 1",
        ("exactly once",),
        "crashes",
    ),
    Bug(
        "a leader answers reads without a quorum",
        "confirm",
        "acknowledged = acknowledged_round(raft, leadership)",
        "acknowledged = leadership.read_round",
        READS,
        "stale-leaders",
        first_seed=25,
    ),
    Bug(
        "a learner confirms a read",
        "acknowledged_round",
        "quorum_progress(raft, leadership, leadership.read_round, _READ_ROUND)",
        "max(map(_READ_ROUND, leadership.progress.values()), default=leadership.read_round)",
        READS,
        "five-voters",
        shown_by="test_a_learner_does_not_confirm_a_read",
    ),
    Bug(
        "a reply to an earlier round confirms a later read",
        "acknowledged_round",
        "_READ_ROUND",
        "lambda progress: leadership.read_round * bool(progress.read_round)",
        READS,
        "stale-leaders",
        first_seed=25,
    ),
    Bug(
        "a new leader answers reads before it has committed an entry of its term",
        "on_read",
        "index = max(raft.commit_index, leadership.term_start)",
        "index = raft.commit_index",
        READS,
        "crashes",
    ),
    Bug(
        "a member answers a read before it has applied the read index",
        "take_ready",
        "if index <= applied_index]",
        "]",
        READS,
        "slow-storage",
    ),
    Bug(
        "a deposed leader confirms waiting reads",
        "become_follower",
        "proposers = ",
        "self.confirmed_reads += [(read.read_index, read.request) "
        "for read in self.leadership.waiting_reads]\n"
        "        proposers = ",
        READS,
        "stale-leaders",
    ),
    Bug(
        "a follower answers reads without its leader",
        "on_read",
        "raft.send((raft.leader,), ReadIndex(request))",
        "raft.confirmed_reads.append((raft.commit_index, request))",
        READS,
        "stale-leaders",
    ),
    Bug(
        "a retried command is applied again after its session expired",
        "find_outcomes",
        "expired = batch.proposed_at < self.horizon",
        "expired = False",
        ("exactly once",),
        "lossy-network",
    ),
    Bug(
        "a recreated session does not know that the old one expired",
        "record",
        "horizon=self.horizon, ",
        "",
        ("exactly once",),
        "retries",
        first_seed=38,
    ),
    Bug(
        "a retry resets the age of a proposal",
        "retry_all",
        "return [batch.retry(retry_at)",
        "for first, batch in self._batches.items():\n"
        "        old = decode_session_commands(batch.data)\n"
        "        batch.data = self._encode(first, old.commands, 10**6, old.sender, old.version)\n"
        "    return [batch.retry(retry_at)",
        ("exactly once",),
        "lossy-network",
        first_seed=31,
    ),
    Bug(
        "a batch is retried after one of its proposals was reported as not applied",
        "_expire",
        "all(request in expired for request in batch.pending(self.pending))",
        "True",
        ("exactly once",),
        "everything",
        first_seed=131,
    ),
    Bug(
        "all commands of a batch get the result of the first",
        "on_applied",
        "item.done(outcome)",
        "item.done(outcomes[0])",
        ("exactly once",),
    ),
    Bug(
        "a proposal with an unknown outcome is reported as not applied",
        "_expire",
        "if request in unsent:",
        "if True:",
        ("exactly once",),
    ),
)
