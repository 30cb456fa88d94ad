"""Notices what makes a run's figures differ from those of a healthy cluster."""

from __future__ import annotations

from collections.abc import Mapping

from bench.measurement.linearizability import NOT_LINEARIZABLE
from bench.measurement.result import Result
from bench.member_reports import Report
from wraft.core import Status
from wraft.core.events import ConnectionsChanged, Event, LeaderChanged, MembersChanged


class Disturbances:
    """Watches one run, including its warm-up. `status` is the member's at the start."""

    def __init__(self, status: Status) -> None:
        self._found: dict[str, None] = {}
        self._connected = set(status.connected)
        if set(status.voters) - {status.node_id, *status.connected}:
            self._note("an absent member")

    def on_event(self, event: Event) -> None:
        """Note a change of the connections, the members or the leader."""
        if isinstance(event, ConnectionsChanged):
            before, self._connected = self._connected, set(event.peers)
            if before - self._connected:
                self._note("a lost connection" if event.peers else "isolation")
            if self._connected - before:
                self._note("a new connection")
        elif isinstance(event, MembersChanged):
            self._note("a membership change")
        elif isinstance(event, LeaderChanged) and event.leader is None:
            self._note("a missing leader")

    def on_reports(self, reports: Mapping[str, Report]) -> None:
        """Note whether the window of another connected member is hidden."""
        if any(reports[peer].hidden for peer in self._connected & reports.keys()):
            self._note("a hidden window")

    def conclude(self, result: Result) -> tuple[str, ...]:
        """Return all disturbances, including those that show in `result`."""
        if result.after.term != result.before.term:
            self._note("an election")
        if result.hidden_at_start or result.visibility_changes:
            self._note("a hidden window")
        if result.errors or result.outside_errors:
            self._note("errors")
        if result.unknown:
            self._note("unanswered operations")
        if result.verdict.result == NOT_LINEARIZABLE:
            self._note("a linearizability violation")
        return tuple(self._found)

    def _note(self, disturbance: str) -> None:
        self._found[disturbance] = None
