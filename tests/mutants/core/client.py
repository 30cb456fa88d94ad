"""Bugs of proposals, retries and reads."""

from tests.mutants.planting import Mutant, Simulation

MUTANTS = (
    Mutant(
        "a retried command is applied twice",
        Simulation(("exactly once",), "lossy-network", first_seed=13),
        "core/_state_machine/sessions.py",
        "= session.outcomes, batch.first",
        "= {}, batch.first",
    ),
    Mutant(
        "a reply to an earlier incarnation resolves a new request",
        Simulation(("exactly once",), "crashes"),
        "core/_driver/requests/proposals.py",
        "self._next = self._oldest = first",
        "self._next = self._oldest = 1",
    ),
    Mutant(
        "a leader answers reads without a quorum",
        Simulation(("linearizable reads",), "stale-leaders", first_seed=25),
        "core/_consensus/reads.py",
        "acknowledged = acknowledged_round(raft, leadership)",
        "acknowledged = leadership.read_round",
    ),
    Mutant(
        "a learner confirms a read",
        "test_a_learner_does_not_confirm_a_read",
        "core/_consensus/reads.py",
        "quorum_progress(raft, leadership, leadership.read_round, _READ_ROUND)",
        "max(map(_READ_ROUND, leadership.progress.values()), default=leadership.read_round)",
    ),
    Mutant(
        "a reply to an earlier round confirms a later read",
        Simulation(("linearizable reads",), "stale-leaders", first_seed=25),
        "core/_consensus/reads.py",
        "return quorum_progress(raft, leadership, leadership.read_round, _READ_ROUND",
        (
            "return quorum_progress(raft, leadership, leadership.read_round, lambda progress: "
            "leadership.read_round * bool(progress.read_round)"
        ),
    ),
    Mutant(
        "a new leader answers reads before it has committed an entry of its term",
        Simulation(("linearizable reads",), "crashes"),
        "core/_consensus/reads.py",
        "index = max(raft.commit_index, leadership.term_start)",
        "index = raft.commit_index",
    ),
    Mutant(
        "a member answers a read before it has applied the read index",
        Simulation(("linearizable reads",), "slow-storage"),
        "core/_consensus/reads.py",
        "if index <= applied_index]",
        "]",
    ),
    Mutant(
        "a deposed leader confirms waiting reads",
        Simulation(("linearizable reads",), "stale-leaders"),
        "core/_consensus/state.py",
        "proposers = ",
        (
            "self.confirmed_reads += [(read.read_index, read.request) for read in "
            "self.leadership.waiting_reads]\n"
            "            proposers = "
        ),
    ),
    Mutant(
        "a follower answers reads without its leader",
        Simulation(("linearizable reads",), "stale-leaders"),
        "core/_consensus/reads.py",
        "raft.send((raft.leader,), ReadIndex(request))",
        "raft.confirmed_reads.append((raft.commit_index, request))",
    ),
    Mutant(
        "a retried command is applied again after its session expired",
        Simulation(("exactly once",), "lossy-network"),
        "core/_state_machine/sessions.py",
        "expired = batch.proposed_at < self.horizon",
        "expired = False",
    ),
    Mutant(
        "a recreated session does not know that the old one expired",
        Simulation(("exactly once",), "retries", first_seed=38),
        "core/_state_machine/sessions.py",
        "horizon=self.horizon, ",
        "",
    ),
    Mutant(
        "a retry resets the age of a proposal",
        Simulation(("exactly once",), "lossy-network", first_seed=31),
        "core/_driver/requests/proposals.py",
        "return [batch.retry(retry_at)",
        (
            "for first, batch in self._batches.items():\n"
            "            old = decode_session_commands(batch.data)\n"
            "            batch.data = self._encode(first, old.commands, 10**6, old.sender, "
            "old.version)\n"
            "        return [batch.retry(retry_at)"
        ),
    ),
    Mutant(
        "a batch is retried after one of its proposals was reported as not applied",
        Simulation(("exactly once",), "everything", first_seed=131),
        "core/_driver/requests/proposals.py",
        "all(request in expired for request in batch.pending(self.pending))",
        "True",
    ),
    Mutant(
        "all commands of a batch get the result of the first",
        Simulation(("exactly once",)),
        "core/_driver/requests/proposals.py",
        "item.done(outcome)",
        "item.done(outcomes[0])",
    ),
    Mutant(
        "a proposal with an unknown outcome is reported as not applied",
        Simulation(("exactly once",)),
        "core/_driver/requests/proposals.py",
        "if request in unsent:",
        "if True:",
    ),
)
