"""What a member does if its state differs from the log's marks, or is in doubt.

See `_state_machine.evidence`. Such a member serves nothing, takes no snapshot, and has no say in
comparisons. It still applies entries, votes and leads, because the others may need it. It asks its
peers in turn for a state that the marks confirm, and adopts it (`corruption`). If nobody has one,
an operator must undo the upgrade, or accept the new state.
"""

import logging
from collections.abc import Callable
from math import inf
from typing import Final

from wraft.core._config import Advice
from wraft.core._consensus.state import RaftState
from wraft.core._driver.corruption import CorruptionCheck
from wraft.core._driver.health import StateHealth
from wraft.core._driver.timer_queue import Timed
from wraft.core._state_machine import StateMachine
from wraft.core._types import Term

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
    """Turns the evidence into this member's health, and looks for a state to adopt.

    :param on_error: called with the reason when this member must stop serving
    """

    def __init__(
        self,
        raft: RaftState,
        machine: StateMachine,
        health: StateHealth,
        corruption: CorruptionCheck,
        *,
        on_error: Callable[[str], None],
        advice: Advice,
    ) -> None:
        self._raft = raft
        self._machine = machine
        self._health = health
        self._corruption = corruption
        self._on_error = on_error
        self._advice = advice
        self._since = inf
        """When the state became suspect."""
        self._led_term: Term = 0
        self._attempts = 0

    def review(self, now: float) -> None:
        """Update the health. Call this between entries, after a NOOP or a new state."""
        raft, health, evidence = self._raft, self._health, self._machine.evidence
        if evidence.suspect_since and self._corruption.accepts_replay():
            evidence.accept()
        if evidence.suspect_since:
            self._on_suspect(now)
        else:
            self._since = self.deadline = inf
            self._led_term = 0
            if health.may_adopt:
                health.heal()
        health.vouches = (
            raft.leadership is not None
            and evidence.term == raft.term
            and not (health.error or health.abstains or evidence.suspect_since)
            and not health.awaits_storage
            and not self._machine.programs.releases.is_draft
        )

    def _on_suspect(self, now: float) -> None:
        raft, health, evidence = self._raft, self._health, self._machine.evidence
        timeout = raft.config.election_timeout
        if self._since == inf:
            self._since = now
            wait = timeout * (_VERDICT_TIMEOUTS if evidence.difference else 1)
            self.wake_at(now + wait)
        if raft.leadership is not None and self._led_term != raft.term:
            self._led_term = raft.term
            self.wake_by(now)  # All members wait for a leader's results.
        peers = raft.configuration.replicas - {raft.node_id}
        # A member that has just started needs a moment to connect.
        is_alone = not peers or (not peers & raft.connected and now >= self._since + timeout)
        is_overdue = now >= self._since + _DOUBT_TIMEOUTS * timeout
        if (evidence.difference or is_alone or is_overdue) and not health.may_adopt:
            health.may_adopt, health.abstains = True, False
            if health.replay_error is None:
                health.replay_error = self._explain()
                _log.error("member %s: %s", raft.node_id, health.replay_error)
            self._on_error(health.replay_error)

    def _explain(self) -> str:
        evidence = self._machine.evidence
        accept = f"accept the new state with {self._advice.accept_replay}"
        if evidence.difference is not None:
            first, last = evidence.difference
            return (
                f"replaying entries {first} to {last} does not reproduce the state that was "
                "acknowledged. Python, a dependency or the time zone has changed, a release was "
                "amended, or a command is not deterministic. If a member that has the data is "
                "connected, this one repairs itself within eight minutes. The log is intact: undo "
                f"that change if there is none. {_FOLLOW_THE_LEADER}. Otherwise give up the writes "
                f"that differ and {accept}"
            )
        last = max(evidence.foreign_change, evidence.foreign_failure)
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
            self._corruption.fetch(peers, self._attempts)
