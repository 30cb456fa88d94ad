"""Applies committed entries, and passes their results on."""

from collections.abc import Callable, Iterator, Mapping, Sequence

from msgspec import Struct

from wraft.core._consensus.effects import ApplyFailed, Input, UpgradeOffered
from wraft.core._consensus.log import Snapshot
from wraft.core._consensus.state import RaftState
from wraft.core._driver.health import Blocked, active_version
from wraft.core._driver.requests.requests import Requests
from wraft.core._driver.requests.results import Results
from wraft.core._driver.requests.throttle import SLOW_ENTRY_SECONDS
from wraft.core._driver.state.entries import apply_commands, apply_other, install, noting_digest
from wraft.core._driver.state.snapshots import Snapshots
from wraft.core._driver.trust import Trust
from wraft.core._journal.writer import ORDINARY_SECONDS, Compaction
from wraft.core._state_machine import StateMachine
from wraft.core._types import COMMAND, SKIPPED, Entry, Index, NodeId, RequestId
from wraft.core.errors import MissingRelease, RaftError, StateFailed, UnsupportedVersion


class Applier(Struct, frozen=True):
    """Applies snapshots and committed entries, and delivers the results to their proposers.

    If something cannot be applied, it tells `trust`, and ignores what follows.
    """

    machine: StateMachine
    trust: Trust
    requests: Requests
    results: Results
    snapshots: Snapshots
    compaction: Compaction
    clock: Callable[[], float]
    put: Callable[[Input], None]
    """Queues an input for the next step."""

    def install(self, snapshot: Snapshot) -> None:
        """Replace the state, which may get this member past an entry that it could not apply."""
        self.trust.on_install()
        try:
            install(snapshot, self.machine)
        except (UnsupportedVersion, StateFailed) as error:
            self._stop(0, str(error), error)
        else:
            self.results.on_state_replaced()
            self._announce_release()

    def apply(
        self, entries: Sequence[Entry], proposers: Mapping[Index, tuple[NodeId, RequestId]]
    ) -> bool:
        """Apply entries, and send their results to `proposers` (see `Output.proposers`).

        Returns whether there was anything but commands, which may have changed the evidence.
        """
        has_others = False
        is_single_command = len(entries) == 1 and entries[0].kind == COMMAND
        for entry in entries if is_single_command else self._in_parts(entries):
            try:
                if entry.kind not in (COMMAND, SKIPPED):
                    has_others = True
                    apply_other(entry, self.machine)
                    self._announce_release()
                    continue
                started = self.clock()
                client, first, outcomes = apply_commands(entry, self.machine)
            except (UnsupportedVersion, StateFailed) as error:
                message = f"entry {entry.index} cannot be applied: {error}"
                stuck_entry = entry.index if entry.kind == COMMAND else 0
                self._stop(entry.index - 1, message, error, stuck_entry)
                break
            seconds = self.clock() - started
            if seconds > ORDINARY_SECONDS or self.requests.throttle.window:
                self._record_duration(first, len(outcomes), started, seconds)
            if seconds > ORDINARY_SECONDS or entry is not entries[-1]:
                self.machine.observers.report_progress()
            self.results.on_applied(entry, client, first, outcomes, proposers.get(entry.index))
        if proposers:
            self.results.send()
        return has_others

    def _in_parts(self, entries: Sequence[Entry]) -> Iterator[Entry]:
        """Yield entries to apply, and stop between two of them where the runtime changes."""
        start = 0
        for end in self.trust.runtime_changes(entries):
            yield from noting_digest(entries[start:end], self.machine)
            self.snapshots.on_runtime_change(entries[end].index - 1)
            start = end
        yield from noting_digest(entries[start:] if start else entries, self.machine)

    def _record_duration(self, first: int, commands: int, started: float, seconds: float) -> None:
        # In a draft, the checks or a debugger make commands slow.
        if seconds > ORDINARY_SECONDS and not self.machine.programs.releases.is_draft:
            self.compaction.on_slow_entry(seconds, commands)
        if seconds > SLOW_ENTRY_SECONDS or self.requests.throttle.window:
            self.requests.throttle.on_applied(first, commands, seconds, started + seconds)
            self.requests.proposals.window = self.requests.throttle.window

    def prepare_switch(self, raft: RaftState) -> None:
        """While an earlier release is active, migrate a copy of the state and offer this member's.

        A member that `is_lazy` migrates once, as a trial. Any other does so after every change,
        because it shows the copy. If `migrate` fails, only this member stops.
        """
        programs = self.machine.programs
        old = raft.configuration.release
        new = programs.own.release
        has_applied_old = programs.release == old
        has_offered = raft.releases.upgrade == (old, new)
        may_offer = has_applied_old and old != new and not has_offered
        if self.trust.health.blocked or (programs.is_lazy and not may_offer):
            return
        try:
            programs.update_own()
        except UnsupportedVersion as error:
            self._stop(raft.applied_index, str(error), error)
            return
        if may_offer and old and new:
            self.put(UpgradeOffered(old, new))

    def _stop(self, applied: Index, message: str, error: RaftError, stuck_entry: Index = 0) -> None:
        missing_release = error.number if isinstance(error, MissingRelease) else 0
        self.trust.on_blocked(Blocked(message, stuck_entry, missing_release))
        self.put(ApplyFailed(applied))
        self._announce_release()

    def _announce_release(self) -> None:
        version = active_version(self.machine, self.trust.health)
        self.requests.proposals.on_release(version)
        self.requests.clients.on_release(version)
