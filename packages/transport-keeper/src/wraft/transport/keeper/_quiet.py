"""An idle leader that is alone at a keeper goes quiet, because each heartbeat costs a transaction.

Heartbeats keep the keeper's other members from campaigning. While there are none, the connection
withholds a heartbeat that equals the previous one, and repeats the keeper's reply instead. To Raft,
that is a lost request and a duplicated reply, so it can neither commit an entry nor confirm a read.
Any other request, and any frame from the keeper, ends the quiet period.

The keeper does not know about this, and reports the leader as silent. A newcomer therefore never
waits for a quiet leader that has died. This rule belongs to the transport, which hears of a
newcomer several round trips before the core does, usually in time to prevent an election.
"""

import time
from typing import Final

from wraft.core._wire.messages import AppendEntries, AppendReply, Header

QUIET_SECONDS: Final = 20.0
"""How long a reply is repeated. A dead connection is noticed that much later, unless it is used."""


class IdleHeartbeat:
    """The request that an idle leader keeps repeating, and the keeper's reply to it."""

    def __init__(self, header: Header, request: AppendEntries) -> None:
        self.header = header
        self.request = request
        self._reply: bytes | None = None
        self._replied_at = 0.0

    def on_reply(self, reply: AppendReply, payload: bytes) -> None:
        """Go quiet if the reply, which the core gets as `payload`, accepts this heartbeat."""
        request = self.request
        expected = (request.term, request.prev_log_index, request.read_round)
        if reply.accepted and (reply.term, reply.match_index, reply.read_round) == expected:
            self._reply = payload
            self._replied_at = time.time()

    def forget_reply(self) -> None:
        self._reply = None

    def recent_reply(self) -> bytes | None:
        """Return the reply to repeat, or None if the heartbeat must be sent."""
        # The monotonic clock may stop while a device sleeps, which is when its connections die.
        return self._reply if 0 <= time.time() - self._replied_at < QUIET_SECONDS else None
