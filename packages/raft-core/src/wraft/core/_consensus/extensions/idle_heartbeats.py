"""Fewer heartbeats in an idle cluster, so that open windows and phones use little power.

A leader is *idle* if, for `Config.idle_after`, the log has not grown and no peer has connected or
disconnected. It then sends one heartbeat per election timeout, marked as idle. Its followers wait
two extra election timeouts, so voters still miss three heartbeats before they start an election. A
new entry or connection ends the idle period in the same step.

Other systems stop the heartbeats of idle groups (TiKV's hibernated regions, CockroachDB's quiesced
ranges), and need another way to notice that a leader has failed. Here, detection takes two extra
election timeouts, and only if the leader's connections stay open. A leader that stops cleanly still
hands over immediately.

This is safe, because members only wait longer:

- The safety of elections does not depend on timing. A follower that misses the end of an idle
  period merely uses the longer timeout once.
- Check-quorum allows for the longer silence, including just after it ends (`leader`).
"""

from typing import Final

from wraft.core._consensus.progress import REPLICATE
from wraft.core._consensus.state import Leadership, RaftState
from wraft.core._wire.messages import AppendEntries

INTERVAL: Final = 1.0
"""An idle leader's heartbeat interval, as a fraction of `election_timeout`."""


def on_append_entries(raft: RaftState, message: AppendEntries) -> None:
    """Record whether the leader is idle."""
    raft.idleness.is_idle = message.idle


def was_idle_within(raft: RaftState, seconds: float) -> bool:
    """Whether this leader was idle, and so expected few replies, within the last `seconds`."""
    return raft.now - raft.idleness.busy_since < seconds


def reply_timeout(raft: RaftState) -> float:
    """Return how long a healthy peer can be silent. An idle leader asks it less often."""
    timeout = raft.config.election_timeout
    return timeout * (1 + INTERVAL) if raft.idleness.is_idle else timeout


def check_activity(raft: RaftState, leadership: Leadership) -> None:
    """Check for activity: in every step while idle, and otherwise at each heartbeat."""
    if leadership.reconsider or raft.log.last_index != raft.idleness.last_active_index:
        on_activity(raft, leadership)


def on_activity(raft: RaftState, leadership: Leadership) -> None:
    """Resume normal heartbeats, because the term started, the log grew or the peers changed."""
    raft.idleness.last_active = raft.now
    raft.idleness.last_active_index = raft.log.last_index
    if raft.idleness.is_idle:
        raft.idleness.is_idle = False
        raft.idleness.busy_since = raft.now
        usual = raft.now + raft.config.heartbeat_interval
        leadership.heartbeat_deadline = min(leadership.heartbeat_deadline, usual)
        leadership.learner_deadline = min(leadership.learner_deadline, usual)


def schedule_heartbeat(raft: RaftState, leadership: Leadership) -> None:
    """With each heartbeat: decide whether this leader is idle, and when the next one is due."""
    config = raft.config
    if not raft.idleness.is_idle and _is_quiet(raft, leadership):
        raft.idleness.is_idle = True
        leadership.learner_deadline = raft.now  # Tell the learners too.
    interval = (
        INTERVAL * config.election_timeout if raft.idleness.is_idle else config.heartbeat_interval
    )
    leadership.heartbeat_deadline = raft.now + interval


def _is_quiet(raft: RaftState, leadership: Leadership) -> bool:
    if raft.now - raft.idleness.last_active < raft.config.idle_after:
        return False
    last = raft.log.last_index
    return raft.commit_index == last and all(
        progress.match_index == last and progress.state is REPLICATE
        for peer, progress in leadership.progress.items()
        if peer in raft.connected
    )
