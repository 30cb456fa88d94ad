"""Fewer heartbeats while nothing happens, so that open windows and phones use little power.

A leader is *idle* if for ``Config.idle_after`` the log has not grown and no peer has connected or
disconnected. It then sends a heartbeat only once in an election timeout, and says so in it. Its
followers wait two election timeouts longer than usual, so they still miss three heartbeats before
they start an election. The first new entry or connection ends this in the same step.

Other systems stop the heartbeats of idle groups (TiKV's hibernated regions, CockroachDB's quiesced
ranges), and need another way to notice that a leader has failed. Here it takes two election
timeouts longer, but only if the leader's connections stay open. One that stops cleanly still hands
over at once.

It is safe, because members only wait longer:

- No election depends on time for its safety. A follower that does not learn that the leader is busy
  again waits for the longer time once.
- Check-quorum allows for the longer silence, also just after its end (``leader``).
"""

from math import inf
from typing import Final

from msgspec import Struct

from wraft.core.consensus.progress import REPLICATE
from wraft.core.consensus.state import Leadership, RaftState
from wraft.core.types import Index
from wraft.core.wire.messages import AppendEntries

INTERVAL: Final = 1.0
"""The time between two heartbeats of an idle leader, as a part of ``election_timeout``."""


class Idleness(Struct):
    """Whether the leader is idle, as far as this member knows. Only a leader uses the rest."""

    is_idle: bool = False
    last_active: float = -inf
    """When the log grew last, or other peers were connected."""
    last_active_index: Index = 0
    busy_since: float = -inf
    """When this leader was idle last."""

    def extra_timeout(self, raft: RaftState) -> float:
        """Return how much longer an idle leader and its followers wait for each other."""
        return 2 * raft.config.election_timeout if self.is_idle and raft.leader is not None else 0.0


def on_append_entries(raft: RaftState, message: AppendEntries) -> None:
    """The leader says whether it is idle."""
    raft.idleness.is_idle = message.idle


def was_idle_within(raft: RaftState, seconds: float) -> bool:
    """Whether this leader stopped being idle so recently. It expected no replies before."""
    return raft.now - raft.idleness.busy_since < seconds


def check_activity(raft: RaftState, leadership: Leadership) -> None:
    """Notice what has happened. An idle leader does this in each step, others with a heartbeat."""
    if leadership.reconsider or raft.log.last_index != raft.idleness.last_active_index:
        on_activity(raft, leadership)


def on_activity(raft: RaftState, leadership: Leadership) -> None:
    """The term has started, the log has grown, or peers have changed: send heartbeats as usual."""
    raft.idleness.last_active = raft.now
    raft.idleness.last_active_index = raft.log.last_index
    if raft.idleness.is_idle:
        raft.idleness.is_idle = False
        raft.idleness.busy_since = raft.now
        usual = raft.now + raft.config.heartbeat_interval
        leadership.heartbeat_deadline = min(leadership.heartbeat_deadline, usual)


def schedule_heartbeat(raft: RaftState, leadership: Leadership) -> None:
    """With each heartbeat: decide whether this leader is idle, and when the next one is due."""
    config = raft.config
    if not raft.idleness.is_idle and _nothing_happens(raft, leadership):
        raft.idleness.is_idle = True
        leadership.learner_deadline = raft.now  # The learners must know it, too.
    interval = (
        INTERVAL * config.election_timeout if raft.idleness.is_idle else config.heartbeat_interval
    )
    leadership.heartbeat_deadline = raft.now + interval


def _nothing_happens(raft: RaftState, leadership: Leadership) -> bool:
    if raft.now - raft.idleness.last_active < raft.config.idle_after:
        return False
    last = raft.log.last_index
    return raft.commit_index == last and all(
        progress.match_index == last and progress.state is REPLICATE
        for peer, progress in leadership.progress.items()
        if peer in raft.connected
    )
