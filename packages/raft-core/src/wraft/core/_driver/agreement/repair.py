"""Replaces a state that differs, or is in doubt, with a peer's.

The member fetches a copy (`peers.state_transfer`), passes its own state to `keep`, restores the
copy, and reapplies the later entries from its own log. It then takes an ordinary snapshot. The log,
term and vote never change, so after a crash the journal has either the old snapshot or the new one.
If it has the old one, the difference is detected again.
"""

import logging
from collections.abc import Callable, Sequence
from contextlib import suppress
from math import inf
from typing import Final

from wraft.core._consensus.state import RaftState
from wraft.core._driver.agreement.findings import CorruptState, Findings
from wraft.core._driver.peers.state_transfer import StateTransfers, configuration_at
from wraft.core._driver.state.backup_encoding import encode_backup
from wraft.core._driver.state.entries import apply_again
from wraft.core._driver.trust import Right, Trust
from wraft.core._state_machine import StateMachine
from wraft.core._types import Index, NodeId
from wraft.core._wire.messages import StateChunk
from wraft.core.errors import StateFailed, UnsupportedVersion

_log = logging.getLogger("wraft.core")

_MAX_DOUBLINGS: Final = 8
"""Caps the backoff between repairs of one member at about eight minutes."""


class Repair:
    """The repairs of one member.

    :param keep: saves the state that a repair replaces. If it raises, the repair is abandoned
    """

    def __init__(
        self,
        raft: RaftState,
        machine: StateMachine,
        trust: Trust,
        *,
        findings: Findings,
        transfers: StateTransfers,
        clock: Callable[[], float],
        keep: Callable[[CorruptState], None],
    ) -> None:
        self.copy: StateChunk | None = None
        """The peer's state. While it is set, call `finish` after each step."""
        self.keep = keep
        self._raft = raft
        self._machine = machine
        self._trust = trust
        self._findings = findings
        self._transfers = transfers
        self._clock = clock
        self._is_running = False
        self._ended_at = -inf
        self._attempts = 0
        """The number of repairs in quick succession."""

    @property
    def _snapshot_index(self) -> Index:
        return 0 if self._raft.snapshot is None else self._raft.snapshot.index

    def fetch(self, peers: Sequence[NodeId], turn: int) -> None:
        """Request the state of one of these peers, with backoff if this member keeps diverging."""
        raft = self._raft
        sources = [peer for peer in peers if peer in raft.connected]
        if self._is_early() or self._is_running or not sources:
            return
        self._is_running = True
        # The peer must have passed the mark that this member has failed.
        lowest = max(self._snapshot_index, self._trust.suspect_since)
        self._transfers.fetch(
            sources[turn % len(sources)],
            raft.rng.getrandbits(47),
            newer_than=max(0, lowest - 1),
            timeout=raft.config.propose_timeout,
            done=self._on_fetched,
        )

    def _is_early(self) -> bool:
        config = self._raft.config
        unit = config.compare_interval if config.compare_interval < inf else config.retry_interval
        waited = (self._clock() - self._ended_at) / unit
        if waited > 2 ** (_MAX_DOUBLINGS + 1):
            self._attempts = 0
        is_awaited = self._raft.leadership is not None and not self._trust.may(Right.REPORT)
        return bool(waited < (0.5 if is_awaited else 2 ** min(self._attempts, _MAX_DOUBLINGS)))

    def _on_fetched(self, copy: StateChunk | None) -> None:
        if copy is not None and copy.index:
            self.copy = copy
        else:
            self._is_running = False  # The next call of `fetch` tries again.

    def finish(self) -> bool:
        """Adopt `copy` once this member has applied that far. Return whether the state changed.

        :raises UnsupportedVersion: the state is lost, because it cannot restore its own snapshot
        """
        if (copy := self.copy) is None:
            return False
        raft, findings = self._raft, self._findings
        is_needed = self._trust.needs_repair
        if is_needed and copy.index > raft.applied_index:
            return False
        self.copy = None
        self._is_running = False
        if not is_needed or self._snapshot_index > copy.index:
            return False
        self._ended_at = self._clock()
        self._attempts += 1
        if error := self._adopt(copy):
            findings.on_error(error)
            self._trust.on_not_adopted()
            return False
        self._trust.on_adopted()
        findings.error, findings.agreed_index = None, copy.index
        findings.corrupt_members = tuple(
            member for member in findings.corrupt_members if member != raft.node_id
        )
        return True

    def _adopt(self, copy: StateChunk) -> str | None:
        """Replace the state, after keeping it if it differs. Return what has prevented that."""
        raft, machine, trust = self._raft, self._machine, self._trust
        quota, last = machine.quota.limit, raft.applied_index
        difference, mismatch = trust.difference, self._findings.mismatch
        entries = difference or (trust.digested + 1, last)
        try:
            own = machine.snapshot(with_evidence=True)
            if not (trust.is_outvoted or difference) and self._adopt_if_equal(copy, own):
                return None
            if not trust.is_outvoted or mismatch is None:
                mismatch = self._findings.on_mismatch((raft.node_id,), *entries)
            self.keep(CorruptState(encode_backup(raft, machine.snapshot(), last), last, mismatch))
        except Exception as error:  # noqa: BLE001 - the user's code
            return f"its state is not replaced, because no copy of it can be kept: {error}"
        try:
            self._continue_from(copy)
        except (UnsupportedVersion, StateFailed) as error:
            machine.restore(own)
            machine.quota.limit = quota
            return f"it cannot take the cluster's state: {error}"
        self._findings.repairs += 1
        _log.warning("member %s has taken the cluster's state instead of its own", raft.node_id)
        return None

    def _adopt_if_equal(self, copy: StateChunk, own: bytes) -> bool:
        """A doubt is usually groundless, and then there is nothing to keep or to report."""
        machine = self._machine
        before, quota = machine.digest(), machine.quota.limit
        with suppress(UnsupportedVersion, StateFailed):
            self._continue_from(copy)
            if before.has_state and machine.digest().value == before.value:
                return True
        machine.restore(own)
        machine.quota.limit = quota
        return False

    def _continue_from(self, copy: StateChunk) -> None:
        raft, machine = self._raft, self._machine
        machine.restore(copy.data)
        machine.quota.limit = configuration_at(raft, copy.index).quota_bytes
        apply_again(raft.log.slice(copy.index + 1, raft.applied_index + 1), machine)
        machine.programs.update_own()
