"""Bugs of votes, elections and terms."""

from tests.mutants.planting import COMMITTED, SCRIPTS, VOTES, Mutant, Simulation

MUTANTS = (
    Mutant(
        "a voter grants its vote without comparing logs",
        Simulation(COMMITTED),
        "core/_consensus/election.py",
        "is_up_to_date = raft.log.is_up_to_date(message.last_log_index, message.last_log_term)",
        "is_up_to_date = True",
    ),
    Mutant(
        "a voter compares log lengths before last terms",
        Simulation(COMMITTED, "partitions"),
        "core/_consensus/log.py",
        "return last_term > ours or (last_term == ours and last_index >= self.last_index)",
        "return last_index >= self.last_index",
    ),
    Mutant(
        "a voter votes twice in one term",
        Simulation(VOTES),
        "core/_consensus/election.py",
        "granted = is_up_to_date and free",
        "granted = is_up_to_date",
    ),
    Mutant(
        "a vote is not written to the journal",
        Simulation((*VOTES, "durable before send", "progress")),
        "core/_consensus/state.py",
        "self.pending_writes.hard_state_changed = True\n        self.reset_election_timer()",
        "pass\n        self.reset_election_timer()",
    ),
    Mutant(
        "a voter sends its vote before it is durable",
        Simulation(("durable before send",)),
        "core/_consensus/election.py",
        "durable=not raft.replies_early()",
        "durable=False",
    ),
    Mutant(
        "a candidate requests votes before its own vote is durable",
        Simulation(("durable before send",)),
        "core/_consensus/election.py",
        "durable=not pre",
        "durable=False",
    ),
    Mutant(
        "a candidate counts its own vote before it is durable",
        Simulation(("quorums", "durable before send")),
        "core/_consensus/election.py",
        "raft.become_candidate()\n        _request_votes(raft, pre=False)",
        (
            "raft.become_candidate(); count_vote(raft, raft.candidacy, raft.node_id, "
            "granted=True)\n"
            "        _request_votes(raft, pre=False)"
        ),
    ),
    Mutant(
        "a minority elects a leader",
        Simulation(VOTES),
        "core/_consensus/quorum.py",
        "needed = len(voters) // 2 + 1",
        "needed = max(len(voters) // 2, 1)",
    ),
    Mutant(
        "votes of learners and non-members count",
        Simulation(VOTES, "churn"),
        "core/_consensus/quorum.py",
        "granted = sum(votes.get(voter) is True for voter in voters)",
        "granted = sum(votes.values())",
    ),
    Mutant(
        "one of the two majorities elects a leader in a joint configuration",
        Simulation(VOTES, "churn", first_seed=18),
        "core/_consensus/quorum.py",
        "if not configuration.outgoing:",
        "if True:",
    ),
    Mutant(
        "pre-votes count as votes",
        Simulation(VOTES, "partitions"),
        "core/_consensus/state.py",
        "Candidacy({},",
        "Candidacy({**(self.candidacy.votes if self.candidacy else {}), self.node_id: True},",
    ),
    Mutant(
        "messages of older terms are processed",
        Simulation((*VOTES, *COMMITTED, "durable before send", "log matching"), "pauses"),
        "core/_consensus/raft.py",
        "if not is_plausible_term(",
        "if message.term < raft.term:\n        return True\n    if not is_plausible_term(",
    ),
    Mutant(
        "a higher term in a reply is ignored",
        SCRIPTS,
        "core/_consensus/raft.py",
        "raft.become_follower(message.term, None)\n        return True",
        "return False",
    ),
    Mutant(
        "half of an even number of voters elects a leader",
        SCRIPTS,
        "core/_consensus/quorum.py",
        "needed = len(voters) // 2 + 1",
        "needed = (len(voters) + 1) // 2",
    ),
)
