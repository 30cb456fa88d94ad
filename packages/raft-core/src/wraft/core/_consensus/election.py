"""Leader election, with pre-vote (paper, section 5.2; thesis, 9.6).

A vote counts only once it is durable, which may take longer than an election timeout. A member
whose term or vote is not yet durable therefore neither starts the next election nor grants a
pre-vote for it, and a candidate that has timed out still counts late votes.
"""

from math import inf

from wraft.core._consensus import leader
from wraft.core._consensus.extensions import amnesia, keepers, releases
from wraft.core._consensus.quorum import Vote, vote_result
from wraft.core._consensus.state import Candidacy, RaftState
from wraft.core._types import NodeId, Role
from wraft.core._wire.messages import RequestVote, TimeoutNow, VoteReply

# --- candidates ---------------------------------------------------------------------------------


def may_start_election(raft: RaftState) -> bool:
    """Whether this member may start an election.

    Voters may, including one that an uncommitted entry removes: if no other member has that entry,
    nobody else can win this member's vote, which may be needed (thesis, 4.2.2).
    """
    configuration = raft.configuration
    if raft.removed:
        return False
    if configuration.keepers and raft.node_id not in configuration.all_voters:
        return keepers.may_lead(raft)
    if not amnesia.may_vote(raft) or not releases.may_campaign(raft):
        return False
    if raft.node_id in configuration.all_voters:
        return True
    return (
        raft.configuration_index > raft.commit_index
        and raft.node_id in raft.previous_configuration().all_voters
    )


def on_election_timeout(raft: RaftState, *, pre_vote: bool = True) -> None:
    """Start an election, because the election timeout has elapsed without word from a leader."""
    if may_start_election(raft):
        if not releases.lets_others_campaign(raft):
            campaign(raft, pre_vote=pre_vote)
    elif raft.leader is not None:
        # A member that cannot campaign must still notice that the leader is gone.
        raft.become_follower(raft.term, None)


def on_disconnected(raft: RaftState, lost: frozenset[NodeId]) -> None:
    """Start an election soon if the leader is among `lost`: its process has probably ended.

    The remaining voters wait one heartbeat interval, two intervals, and so on. This avoids split
    votes, and gives a leader that is still running time to reconnect. Voters that still hear from
    it ignore the pre-vote.
    """
    if raft.leader not in lost:
        return
    raft.leader_heard = -inf
    configuration = raft.configuration
    able = keepers.candidates(raft) if configuration.keepers else configuration.all_voters
    order = sorted(able - lost)
    if raft.node_id in order:
        wait = raft.config.heartbeat_interval * (order.index(raft.node_id) + 1)
        raft.election_deadline = min(raft.election_deadline, raft.now + wait)


def campaign(raft: RaftState, *, pre_vote: bool = True) -> None:
    """Start an election, normally with a pre-vote, which asks who would vote in the next term.

    That keeps a member that was disconnected from disrupting the cluster when it returns. If its
    term or vote is not yet durable, it waits, because a new term would queue yet another write.

    :param pre_vote: False if its result is known. A repeated attempt has one anyway
    """
    if not pre_vote and raft.role is Role.FOLLOWER and not raft.storage_hangs():
        raft.become_candidate()
        raft.reset_election_timer()
        _request_votes(raft, pre=False)
        return
    if raft.pending_writes.hard_state_in_flight:
        raft.reset_election_timer()
        keepers.retry_campaign_soon(raft)
        return
    candidacy = raft.become_pre_candidate()
    if not _finish_election(raft, candidacy):
        _request_votes(raft, pre=True)


def on_timeout_now(raft: RaftState, sender: NodeId, _message: TimeoutNow) -> None:
    """Start an election without a pre-vote, at the request of the current leader."""
    if sender != raft.leader or raft.role is not Role.FOLLOWER:
        return
    if may_start_election(raft) and releases.can_apply(raft, raft.node_id):
        raft.become_candidate()
        _request_votes(raft, pre=False, transfer=True)


def _request_votes(raft: RaftState, *, pre: bool, transfer: bool = False) -> None:
    """Send RequestVote to the other voters. A real one waits until our own vote is durable."""
    others = tuple(sorted(raft.configuration.all_voters - {raft.node_id}))
    if not others:
        return
    log = raft.log
    term = raft.next_term() if pre else raft.term
    message = RequestVote(
        term=term,
        last_log_index=log.last_index,
        last_log_term=log.last_term,
        pre=pre,
        transfer=transfer,
    )
    raft.send(others, message, durable=not pre)


def on_vote_reply(raft: RaftState, sender: NodeId, message: VoteReply) -> None:
    """Count a reply, if it belongs to the current election."""
    if keepers.is_untrusted(raft, sender):
        return
    undecided = None if raft.candidacy is None else raft.candidacy.undecided
    if undecided is not None and message.granted and not message.pre:
        raft.become_candidate_again(undecided)
    wanted = Role.PRE_CANDIDATE if message.pre else Role.CANDIDATE
    if raft.candidacy is None or raft.role is not wanted:
        return
    amnesia.note_recovering(raft, sender, recovering=message.recovering)
    if message.pre and message.granted and message.term != raft.next_term():
        return
    count_vote(raft, raft.candidacy, sender, granted=message.granted)


def count_vote(raft: RaftState, candidacy: Candidacy, voter: NodeId, *, granted: bool) -> None:
    """Count the vote or pre-vote of `voter`. Only its first reply counts."""
    candidacy.votes.setdefault(voter, granted)
    _finish_election(raft, candidacy)


def _finish_election(raft: RaftState, candidacy: Candidacy) -> bool:
    """Act on the result of the election. Returns False if there is none yet."""
    result = vote_result(raft.configuration, candidacy.votes)
    if result is Vote.PENDING:
        return False
    if result is Vote.LOST:
        raft.become_follower(raft.term, None)
    elif raft.role is Role.PRE_CANDIDATE:
        raft.become_candidate()
        _request_votes(raft, pre=False)
    else:
        leader.start_term(raft, raft.become_leader())
    return True


# --- voters -------------------------------------------------------------------------------------


def on_request_vote(raft: RaftState, sender: NodeId, message: RequestVote) -> None:
    """Vote for the first candidate whose log is up to date (paper, sections 5.2 and 5.4.1).

    A pre-vote is not binding and does not reset the election timer.
    """
    if not amnesia.may_vote(raft):
        amnesia.deny_vote(raft, sender, message)
        return
    is_up_to_date = raft.log.is_up_to_date(message.last_log_index, message.last_log_term)
    if message.pre:
        granted = (
            is_up_to_date
            and message.term > raft.term
            and not raft.pending_writes.hard_state_in_flight
        )
        term = message.term if granted else raft.term
    else:
        free = raft.voted_for == sender or (raft.voted_for is None and raft.leader is None)
        granted = is_up_to_date and free
        term = raft.term
        if granted and raft.voted_for != sender:
            raft.vote_for(sender)
    raft.send(
        (sender,),
        VoteReply(term=term, granted=granted, pre=message.pre),
        durable=not raft.replies_early(),
    )
