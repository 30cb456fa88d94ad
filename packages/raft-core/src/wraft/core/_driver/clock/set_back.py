"""Sets the log's time back at an operator's request, after a clock that was ahead has moved it.

Any member passes the request to the leader. The leader appends an entry with its own corrected
time, which replaces the log's instead of only advancing it. This is never automatic, because one
clock that is behind could then reopen an auction.
"""

import logging
from collections.abc import Callable
from typing import Final

from wraft.core._checks import printable
from wraft.core._consensus.effects import Input, Proposed
from wraft.core._consensus.state import RaftState
from wraft.core._driver.clock.clock_check import ClockCheck
from wraft.core._driver.clock.log_clock import LogClock
from wraft.core._driver.peers.peers import Peers
from wraft.core._driver.peers.versions import SETS_TIME_BACK
from wraft.core._state_machine import SET_TIME_BACK
from wraft.core._types import NodeId
from wraft.core._wire.messages import TimeReply, TimeRequest

_audit = logging.getLogger("wraft.audit")

NOT_AHEAD: Final = "the cluster's time is not ahead of the clocks"

_REQUEST: Final = 1
"""As for the entries that fire timers, the leader ignores it until the last one is applied."""


class TimeSetBack:
    """The requests of one member, and those that it gets as the leader.

    :param put: queues an input for the next step
    """

    def __init__(
        self,
        raft: RaftState,
        peers: Peers,
        check: ClockCheck,
        log_clock: LogClock,
        *,
        clock: Callable[[], float],
        put: Callable[[Input], None],
    ) -> None:
        self.waiting: dict[int, Callable[[str], None]] = {}
        """By request. Each gets the leader's reason for refusing, or "". The caller removes it."""
        self._raft = raft
        self._peers = peers
        self._check = check
        self._log_clock = log_clock
        self._clock = clock
        self._put = put

    def ask(self, request: TimeRequest) -> None:
        """Send a request to the leader, if there is one. It may be lost, and is safe to repeat."""
        leader, versions = self._raft.leader, self._peers.versions
        if leader in versions.holdouts(SETS_TIME_BACK):  # It would ignore the request.
            self.waiting[request.request](versions.why_unavailable(SETS_TIME_BACK) or "")
        elif leader is not None:
            self._send(leader, request)

    def _send(self, member: NodeId, message: TimeRequest | TimeReply) -> None:
        if member == self._raft.node_id:
            self.on_message(member, message)
        else:
            self._peers.outbox.transmit_direct(member, message)

    def on_message(self, peer: NodeId, message: TimeRequest | TimeReply) -> None:
        """Handle a message. Call this between steps."""
        raft = self._raft
        if isinstance(message, TimeReply):
            if done := self.waiting.get(message.request):
                done(message.refusal)
        elif raft.leadership is not None and peer in raft.configuration.replicas:
            refusal = None if self._log_clock.is_set_back else self._set_back(peer, message.by)
            self._send(peer, TimeReply(message.request, refusal or ""))

    def _set_back(self, via: NodeId, by: str) -> str | None:
        """Append the entry, or return why not."""
        if not (seconds := self._log_clock.ahead_by(self._clock())):
            return NOT_AHEAD
        if not self._check.is_time_agreed:
            return "the clocks disagree, so the right time is unknown: correct them first"
        if reason := self._peers.versions.why_unavailable(SETS_TIME_BACK):
            return reason
        who = f"{by!r} through {via}" if by else f"the program of {via}"
        line = printable(f"audit: by {who}: set the time back by {seconds:.0f} seconds")
        fields = {"event": "Audit", "by": by, "via": via, "changes": {"time": -round(seconds)}}
        _audit.info("%s", line, extra={"fields": fields})
        self._log_clock.forget(is_set_back=True)
        self._put(Proposed(_REQUEST, SET_TIME_BACK))
        return None
