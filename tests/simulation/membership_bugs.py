"""Bugs of configuration changes and leadership transfers; see ``known_bugs``."""

from tests.simulation.known_bugs import COMMITTED, VOTES, Bug

STEPS = ("configuration safety", "quorums")
HANDED_OVER = ("leadership transfer",)
REMOVED = ("configuration safety", "progress")

MEMBERSHIP_BUGS = (
    Bug(
        "two configuration changes run concurrently",
        "reconfigure",
        "if raft.commit_index < max(leadership.term_start, raft.configuration_index):",
        "if raft.commit_index < leadership.term_start:",
        ("quorums",),
        "churn",
    ),
    Bug(
        "a truncated configuration stays in force",
        "truncate_configurations",
        "while self.configurations[-1][0] >= index:",
        "while False:",
        VOTES + COMMITTED,
        "churn",
        first_seed=105,
    ),
    Bug(
        "voters change without a joint configuration",
        "first_step_to",
        "if target.voters == self.voters:",
        "if True:",
        STEPS,
        "churn",
    ),
    Bug(
        "a leader leaves the joint configuration before it is committed",
        "reconfigure",
        "if raft.commit_index < max(leadership.term_start, raft.configuration_index):",
        "if raft.commit_index < raft.configuration_index and not raft.configuration.is_joint:",
        STEPS,
        "churn",
    ),
    Bug(
        "a leader counts learners in its quorum",
        "quorum_reached",
        "    reached = {",
        "    if (now := raft.configuration).learners:\n"
        "        counted = now.of(now.voters + now.learners, (), now.outgoing)\n"
        "        return quorum_value(counted, "
        "lambda one: of(progress[one]) if one in progress else own)\n"
        "    reached = {",
        ("quorums",),
        "churn",
    ),
    Bug(
        "automatic growth adds a removed member again",
        "next_growth",
        " - set(configuration.tombstones)",
        "",
        STEPS,
        "churn",
    ),
    Bug(
        "a change drops the tombstones of earlier removals",
        "tombstones_with",
        "return (*(member for member in self.tombstones if member not in dropped), *new)",
        "return tuple(new)",
        STEPS,
        "churn",
    ),
    Bug(
        "a delayed duplicate of a change request is executed again",
        "on_change",
        "if configuration.change != request.name and (",
        "if False and (",
        STEPS,
        "churn",
        first_seed=13,
    ),
    Bug(
        "a removal takes effect before it is committed",
        "take_output",
        "if raft.commit_index >= raft.uncommitted_configuration:",
        "if raft.uncommitted_configuration < inf:",
        STEPS,
        "churn",
    ),
    Bug(
        "a removal takes effect in the joint configuration",
        "commit_configuration",
        "if not self.configuration.is_joint:",
        "if True:",
        STEPS,
        "churn",
    ),
    Bug(
        "a removed member is not notified",
        "notify_removed",
        "raft.send((peer,), Removal(raft.commit_index, raft.term))",
        "pass",
        REMOVED,
        "churn",
    ),
    Bug(
        "a removed member ignores the notice from its own generation",
        "_is_news",
        "message.index > raft.commit_index",
        "False",
        REMOVED,
        "churn",
    ),
    Bug(
        "messages of removed members are processed",
        "_receive",
        "if raft.tombstones and sender in raft.tombstones and sender != raft.leader:",
        "if False:",
        STEPS,
        "churn",
    ),
    Bug(
        "a leader transfers leadership to a member whose log is behind",
        "advance",
        "progress.match_index == raft.log.last_index",
        "True",
        HANDED_OVER,
        "churn",
        first_seed=40,
    ),
    Bug(
        "a leader that stops hands over to a member without all committed entries",
        "best_successor",
        "        and progress.match_index >= raft.commit_index\n    ]\n    return max(candidates)",
        "    ]\n    return min(candidates)",
        HANDED_OVER,
        "shutdowns",
    ),
    Bug(
        "a delayed TimeoutNow of an older term starts an election",
        "_accept_term",
        "if not is_plausible_term(",
        "if isinstance(message, TimeoutNow) and message.term < raft.term:\n"
        "        raft.become_candidate()\n"
        "        election._request_votes(raft, pre=False, transfer=True)\n"
        "        return False\n"
        "    if not is_plausible_term(",
        (*HANDED_OVER, "progress"),
        "churn",
    ),
    Bug(
        "every candidate claims a leadership transfer",
        "_request_votes",
        "log.last_term, pre, transfer)",
        "log.last_term, pre, not pre)",
        HANDED_OVER,
    ),
    Bug(
        "a learner becomes a voter before it has caught up",
        "_advance_change",
        "if not behind:",
        "if True:",
        (),
    ),
    Bug(
        "a removed leader stays leader",
        "reconfigure",
        "if transfer.should_hand_over(raft):",
        "if False:",
        (),
    ),
)
