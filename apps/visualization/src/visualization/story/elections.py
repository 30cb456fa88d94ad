"""What members do in elections."""

from collections.abc import Iterator

from visualization.simulation.world import MemberStep
from visualization.story.words import Happening, name
from wraft.core import NodeId, Role
from wraft.core._wire.messages import RequestVote, VoteReply

_ELECTION = "wraft.core._consensus.election"


def on_timer(event: MemberStep) -> Iterator[Happening]:
    """Describe what a member does because its election timeout has expired."""
    me = name(event.member)
    before = event.before
    source = f"{_ELECTION}:campaign"
    if before.role is Role.FOLLOWER:
        yield Happening(
            f"{me} has not heard from a leader for its whole election timeout. "
            "It asks the others whether they would vote for it.",
            source,
        )
    elif before.role is Role.PRE_CANDIDATE:
        yield Happening(f"{me} has too few answers. It asks again.", source)
    else:
        yield Happening(
            f"{me} got no majority in term {before.term} before its timeout expired. "
            "It starts a new attempt.",
            source,
        )


def on_request(event: MemberStep, sender: NodeId, message: RequestVote) -> Iterator[Happening]:
    """Describe how a member answers a request for a vote."""
    me = name(event.member)
    candidate = name(sender)
    before = event.before
    after = event.after
    replies = [sent for sent in event.sent if isinstance(sent, VoteReply)]
    source = f"{_ELECTION}:on_request_vote"
    if not replies:
        leader = "It is the leader" if before.role is Role.LEADER else "It still has a leader"
        text = f"{me} ignores {candidate}. {leader}, so there is no need for an election."
        yield Happening(text, "wraft.core._consensus.raft:_accept_term")
    elif replies[0].granted and message.pre:
        text = f"{me} would vote for {candidate}: it has no leader either, and {candidate}'s "
        yield Happening(f"{text}log is up to date.", source, major=False)
    elif replies[0].granted:
        text = f"{me} votes for {candidate} in term {after.term}, and for nobody else in that term."
        yield Happening(text, source, major=False)
    else:
        yield Happening(_refusal(event, candidate, message), source)


def _refusal(event: MemberStep, candidate: str, message: RequestVote) -> str:
    me = name(event.member)
    before = event.before
    after = event.after
    no = f"{me} refuses {candidate}"
    if message.term < after.term or (message.pre and message.term == after.term):
        return f"{no}: it has already seen term {after.term}."
    if (message.last_log_term, message.last_log_index) < before.end_of_log:
        return f"{no}: its own log is newer, so {candidate} may lack committed entries."
    if after.voted_for is not None:
        voted = "itself" if name(after.voted_for) == me else name(after.voted_for)
        return f"{no}: in term {after.term} it has already voted for {voted}."
    return f"{no}: it follows a leader."


def on_reply(event: MemberStep, sender: NodeId, message: VoteReply) -> Iterator[Happening]:
    """Describe how a candidate counts a vote."""
    me = name(event.member)
    before = event.before
    after = event.after
    if after.role is Role.LEADER and before.role is not Role.LEADER:
        text = f"{me} has the votes of a majority: it leads term {after.term}. It begins with an "
        text += "empty entry, and once that is committed, so is everything before it."
        yield Happening(text, "wraft.core._consensus.leader:start_term")
    elif after.role is Role.CANDIDATE and before.role is Role.PRE_CANDIDATE:
        text = f"A majority would vote for {me}. So it starts term {after.term}, votes for itself "
        yield Happening(f"{text}and asks for the real votes.", f"{_ELECTION}:_finish_election")
    elif after.term > before.term:
        text = f"{me} learns of term {after.term} from {name(sender)}. It waits as a follower."
        yield Happening(text, "wraft.core._consensus.raft:_accept_term")
    elif after.role is Role.FOLLOWER and before.role is not Role.FOLLOWER:
        yield Happening(f"A majority refuses {me}. It waits.", f"{_ELECTION}:_finish_election")
    elif after.role in (Role.CANDIDATE, Role.PRE_CANDIDATE):
        answer = "yes" if message.granted else "no"
        text = f"{me} counts a {answer} from {name(sender)}. It has no majority yet."
        yield Happening(text, f"{_ELECTION}:count_vote", major=False)
