"""What a member does while its replay is in doubt, or differs from the log's marks.

It asks its peers in turn for a state that the marks confirm (`repair`), and reports an error unless
the doubt ends soon. If nobody has one, an operator must undo the upgrade, or accept the new state.
"""

import logging
from math import inf
from typing import Final

from wraft.core._config import Advice
from wraft.core._consensus.state import RaftState
from wraft.core._driver.agreement.repair import Repair
from wraft.core._driver.requests.requests import Requests
from wraft.core._driver.timer_queue import Timed
from wraft.core._driver.trust import Trust
from wraft.core._types import Term
from wraft.core.errors import OutcomeUnknown, StateFailed

_log = logging.getLogger("wraft.core")

_DOUBT_TIMEOUTS: Final = 3
"""For how many election timeouts a doubt only delays requests. A leader or a peer usually ends it
within a round trip."""
_VERDICT_TIMEOUTS: Final = 4
"""How long a follower waits for a round of comparisons, which reports its difference to all."""

_FOLLOW_THE_LEADER: Final = (
    "If the change was made at the last leader but not here, make it here too"
)


class ReplayCheck(Timed):
    """Times a doubt, and looks for a state to adopt."""

    def __init__(
        self, raft: RaftState, trust: Trust, repair: Repair, requests: Requests, advice: Advice
    ) -> None:
        self._raft = raft
        self._trust = trust
        self._repair = repair
        self._requests = requests
        self._advice = advice
        self._since = inf
        """When the state became suspect."""
        self._led_term: Term = 0
        self._attempts = 0

    def review(self, now: float) -> None:
        """Call this after `Trust.review`."""
        if self._trust.suspect_since:
            self._on_suspect(now)
        else:
            self._since = self.deadline = inf
            self._led_term = 0

    def _on_suspect(self, now: float) -> None:
        raft, differs = self._raft, self._trust.difference is not None
        timeout = raft.config.election_timeout
        if self._since == inf:
            self._since = now
            self.wake_at(now + timeout * (_VERDICT_TIMEOUTS if differs else 1))
        if raft.leadership is not None and self._led_term != raft.term:
            self._led_term = raft.term
            self.wake_by(now)  # All members wait for a leader's results.
        peers = raft.configuration.replicas - {raft.node_id}
        # A member that has just started needs a moment to connect.
        is_alone = not peers or (not peers & raft.connected and now >= self._since + timeout)
        is_overdue = now >= self._since + _DOUBT_TIMEOUTS * timeout
        if differs or is_alone or is_overdue:
            self._dispute()

    def _dispute(self) -> None:
        known = self._trust.health.replay_error
        error = known or self._explain()
        if not self._trust.on_disputed(error):
            return
        if known is None:
            _log.error("member %s: %s", self._raft.node_id, error)
        self._requests.reads.fail_all(lambda: StateFailed(error))
        if self._raft.leadership is not None:  # Nobody else will report their results.
            reason = f"this command may be applied later: {error}"
            self._requests.proposals.fail_all(lambda: OutcomeUnknown(reason))

    def _explain(self) -> str:
        accept = f"accept the new state with {self._advice.accept_replay}"
        if (difference := self._trust.difference) is not None:
            first, last = difference
            return (
                f"replaying entries {first} to {last} does not reproduce the state that was "
                "acknowledged. Python, a dependency or the time zone has changed, a release was "
                "amended, or a command is not deterministic. If a member that has the data is "
                "connected, this one repairs itself within eight minutes. The log is intact: undo "
                f"that change if there is none. {_FOLLOW_THE_LEADER}. Otherwise give up the writes "
                f"that differ and {accept}"
            )
        last = self._trust.last_foreign
        return (
            f"the commands up to entry {last} may have had another effect when they were "
            "acknowledged: their leader stopped before it recorded that effect, and Python, a "
            "dependency or the time zone has changed since, or a release was amended. The log is "
            "intact: undo that change, start one member and stop it cleanly, and then repeat the "
            f"change. {_FOLLOW_THE_LEADER}. Otherwise {accept}"
        )

    def due(self, now: float) -> None:
        """Ask the next peer for its state."""
        raft = self._raft
        self._on_suspect(now)
        self.wake_at(now + raft.config.retry_interval / 4)
        if peers := sorted(raft.configuration.replicas & raft.connected):
            self._attempts += 1
            self._repair.fetch(peers, self._attempts)
