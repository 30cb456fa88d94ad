"""Logs elections and membership changes to the "wraft.core" logger.

The algorithm itself logs nothing. These lines are derived from the inputs and the results of steps
that are not routine, so replicating a command never reaches this module.
"""

import logging
from collections.abc import Sequence

from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Input, Output, Received
from wraft.core._consensus.membership.ranking import Ranking
from wraft.core._consensus.raft import Raft
from wraft.core._types import Index, NodeId, Role, Term, term_text
from wraft.core._wire.messages import RequestVote, VoteReply

_log = logging.getLogger("wraft.core")


class ActivityLog:
    """Logs changes of role, term, leader and membership at level INFO, and votes at DEBUG.

    A record's attribute `fields` has the same values as the event in `wraft.core.events`.
    """

    def __init__(self, raft: Raft) -> None:
        self._raft = raft
        self._role = self._current_role()
        self._term = raft.term
        self._leader = raft.leader
        self._members = _members_of(Configuration())
        self._is_too_volatile = False

    def log_step(self, inputs: Sequence[Input], out: Output) -> None:
        """Call this after each step that is not routine."""
        if _log.isEnabledFor(logging.DEBUG):
            self._log_votes(inputs, out)
        self._log_members()
        self._log_role()
        if self._raft.config.is_volatile and _log.isEnabledFor(logging.INFO):
            self._log_volatility()

    def _log_role(self) -> None:
        raft = self._raft
        role, term, leader = self._current_role(), raft.term, raft.leader
        is_new_role = role is not self._role or term != self._term
        is_new_leader = leader != self._leader or (leader is not None and term != self._term)
        self._role, self._term, self._leader = role, term, leader
        if is_new_role and role is not Role.LEADER:
            text = f"is a {role.value.replace('_', '-')} in term {term_text(term)}"
            self._info(text, event="RoleChanged", role=role.value, term=term)
        if is_new_leader:
            others = f"follows the leader {leader}" if leader else "has no leader"
            text = f"{'is the leader' if role is Role.LEADER else others} in term {term_text(term)}"
            self._info(text, event="LeaderChanged", leader=leader, term=term)

    def _log_members(self) -> None:
        members = _members_of(self._raft.configuration)
        if members == self._members:
            return
        voters, learners, outgoing = self._members = members
        text = f"has the voters {', '.join(voters) or '(none)'}"
        if leaving := [member for member in outgoing if member not in voters]:
            text += f", replacing {', '.join(leaving)}"
        elif outgoing:
            text += ", in joint consensus"
        if learners:
            text += f"; learners {', '.join(learners)}"
        fields = {"voters": voters, "learners": learners, "outgoing": outgoing}
        self._info(text, event="MembersChanged", **fields)

    def _log_volatility(self) -> None:
        raft = self._raft
        was_too_volatile = self._is_too_volatile
        if raft.leader is None or raft.configuration.keepers:
            return
        is_learner = raft.node_id in raft.configuration.learners and not self._is_voter()
        self._is_too_volatile = is_learner and not Ranking(raft).admits_volatile
        if self._is_too_volatile and not was_too_volatile:
            self._info(
                "does not vote, because it stores nothing, whereas other members do. To let it "
                "vote, give it a durable storage"
            )

    def _log_votes(self, inputs: Sequence[Input], out: Output) -> None:
        raft = self._raft
        own = _position(raft.log.last_index, raft.log.last_term)
        replies = {
            (send.to[0], send.message.pre): send.message
            for send in out.sends
            if isinstance(send.message, VoteReply)
        }
        for item in inputs:
            if not isinstance(item, Received):
                continue
            if isinstance(message := item.message, RequestVote):
                reply = replies.get((item.sender, message.pre))
                verb = "ignores" if reply is None else "grants" if reply.granted else "denies"
                theirs = _position(message.last_log_index, message.last_log_term)
                self._debug(
                    f"(log at {own}) {verb} the request of {item.sender} (log at {theirs}) for "
                    f"{_ballot(message)}"
                )
            elif isinstance(message, VoteReply):
                verb = "is granted" if message.granted else "is denied"
                self._debug(f"{verb} {_ballot(message)} by {item.sender}")
        for send in out.sends:
            if isinstance(send.message, RequestVote):
                self._debug(f"(log at {own}) asks {', '.join(send.to)} for {_ballot(send.message)}")

    def _current_role(self) -> Role:
        role = self._raft.role
        return Role.LEARNER if role is Role.FOLLOWER and not self._is_voter() else role

    def _is_voter(self) -> bool:
        return self._raft.node_id in self._raft.configuration.all_voters

    def _info(self, text: str, **fields: object) -> None:
        _log.info("member %s %s", self._raft.node_id, text, extra={"fields": fields})

    def _debug(self, text: str) -> None:
        _log.debug("member %s %s", self._raft.node_id, text)


def _members_of(configuration: Configuration) -> tuple[tuple[NodeId, ...], ...]:
    return configuration.voters, configuration.learners, configuration.outgoing


def _position(index: Index, term: Term) -> str:
    return f"index {index}, term {term_text(term)}"


def _ballot(message: RequestVote | VoteReply) -> str:
    return f"a {'pre-vote' if message.pre else 'vote'} in term {term_text(message.term)}"
