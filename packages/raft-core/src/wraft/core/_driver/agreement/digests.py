"""Computes the digests for rounds and for the journal: directly, or in the background."""

import logging
from collections.abc import Callable
from typing import Final

from msgspec import msgpack

from wraft.core._consensus.state import RaftState
from wraft.core._driver.agreement.findings import Findings
from wraft.core._driver.agreement.pacer import Pacer
from wraft.core._driver.state.background import Background, Job
from wraft.core._driver.state.local_checks import LocalChecks
from wraft.core._driver.trust import Trust
from wraft.core._state_machine import StateMachine
from wraft.core._types import Index
from wraft.core._values import Digest
from wraft.core._wire.decoding import MsgpackDecoder

_log = logging.getLogger("wraft.core")

_decode_digest: Final = MsgpackDecoder(Digest).decode


class Digests:
    """Each digest is followed by the local checks, and both count towards `pacer`."""

    def __init__(
        self,
        raft: RaftState,
        machine: StateMachine,
        trust: Trust,
        *,
        findings: Findings,
        background: Background,
        local_checks: LocalChecks,
        clock: Callable[[], float],
    ) -> None:
        self.pacer = Pacer(raft, last=raft.now, first_pause=raft.config.compare_interval)
        self.running: object = None
        """The `purpose` of the digest that is being computed in the background, or None."""
        self._raft = raft
        self._machine = machine
        self._trust = trust
        self._findings = findings
        self._background = background
        self._local_checks = local_checks
        self._clock = clock
        self._has_background_failed = False

    def compute(self) -> Digest | None:
        """Return the digest of the current state, or None after reporting why it has none."""
        if self._trust.health.blocked is not None:
            return None
        started = self._clock()
        digest = None
        try:
            digest = self._machine.digest()
        except Exception as error:  # noqa: BLE001 - the user's code; the member must not stop for it
            self._findings.on_error(f"the state has no digest: {type(error).__name__}: {error}")
        seconds = self._after(digest, self._clock() - started)
        if seconds > self._raft.config.election_timeout / 2:
            _log.warning(
                "member %s was blocked for %.1f s while computing a digest, which delays its "
                "clients: make the state smaller",
                self._raft.node_id,
                seconds,
            )
        return digest

    def start(
        self, index: Index, purpose: object, done: Callable[[Digest | None, float], None]
    ) -> bool:
        """Compute the digest in the background. Return False if the caller must `compute` it.

        :param index: the last entry that the state has applied
        :param done: gets the digest and its seconds, unless that state is gone
        """
        machine, trust = self._machine, self._trust
        has_failed, self._has_background_failed = self._has_background_failed, False
        is_urgent = trust.why_no_reads() or trust.has_foreign_effects
        if has_failed or is_urgent or not self._background.is_suitable:
            return False
        started = self._clock()

        def forget() -> None:
            if self.running is purpose:
                self.running, machine.awaited_digest = None, 0

        def finish(data: bytes) -> None:
            forget()
            seconds = self._clock() - started
            if trust.health.blocked is not None:
                return
            if data:
                digest = _decode_digest(data)
                self._after(digest, seconds)
                done(digest, seconds)
            elif trust.last_change <= index:
                done(self.compute(), seconds)
            else:  # The leader repeats a round that lacks an answer.
                self._has_background_failed = True

        self._background.start(Job(lambda: msgpack.encode(machine.digest()), finish, forget))
        self.running, machine.awaited_digest = purpose, index
        return True

    def _after(self, digest: Digest | None, seconds: float) -> float:
        """Run the checks that follow a digest, and pace the next. Return the total seconds."""
        size = 0 if digest is None else digest.size
        if not self._trust.is_outvoted and digest is not None and digest.has_state:
            self._findings.error = None
        started = self._clock()
        self._local_checks.on_digest(size, started)
        now = self._clock()
        seconds += now - started
        self.pacer.on_digest(size, seconds, now)
        return seconds
