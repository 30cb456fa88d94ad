"""The bench's page.

Under load the state changes constantly, so unlike an `App` it draws on a timer, and not at all
while the window is hidden.
"""

import asyncio
import logging
from contextlib import suppress
from itertools import count
from typing import Any, Final

from js import document

from bench.automation import Automation, environment
from bench.coordinator import Coordinator
from bench.load.runner import AlreadyRunning, Runner
from bench.measurement.result import Result
from bench.plan import Plan
from bench.reporter import Reporter
from bench.run import RunModel
from bench.state import BenchState
from bench.view.charts import RecentWrites, RunCharts
from bench.view.faults import Faults
from bench.view.form import RunForm
from bench.view.log import log_panel
from bench.view.members import Members, is_settled, links_panel, members_panel, start_obstacle
from bench.view.parts import panel
from bench.view.raw_state import raw_state
from bench.view.results import downloads, half_buttons, results
from bench.view.scores import scores_panel
from wraft.core import RaftError, Refused
from wraft.web import FullRoom, Root
from wraft.web import html as h
from wraft.web.app import PageOptions

_log = logging.getLogger("bench")

UPDATE_INTERVAL: Final = 0.25
"""Seconds between two samples of the member."""


class BenchPage:
    """Satisfies `wraft.web.app.Page`."""

    options = PageOptions()

    def make_state(self) -> BenchState:
        return BenchState()

    def mount(self, room: FullRoom[Any], root: Any) -> None:
        """Draw into `root`, and update it from then on."""
        self._room = room
        self._runner = Runner(room, environment=environment(room.internals.durability))
        self._coordinator = Coordinator(room, self._runner)
        self._start_error: RaftError | None = None
        self._run = RunModel(self._runner)
        self._reporter = Reporter(room, self._run)
        self._form = RunForm(self._start, self._coordinator.stop)
        self._faults = Faults(room, lambda member: self._members().name(member), self._leave)
        self._charts = RunCharts(self._run)
        self._recent_writes = RecentWrites()
        self._starts_when_complete = room.route == "/run"
        self._drawing = True
        self._shows_raw_state = False
        self._automation = Automation(
            self._coordinator, self._runner, lambda on: setattr(self, "_drawing", on)
        )
        self._root = Root(root, self._view, refresh=self.refresh, report=room.report)
        self._root.draw()
        self._task = asyncio.create_task(self._update_always())

    def refresh(self) -> None:
        """Do nothing, because the timer draws soon."""

    async def _update_always(self) -> None:
        for tick in count():
            try:
                self._update(tick)
            except Exception:  # noqa: BLE001  (the member must continue, and the next one may work)
                _log.exception("The bench page could not be updated")
            await asyncio.sleep(UPDATE_INTERVAL)

    def _update(self, tick: int) -> None:
        now = asyncio.get_running_loop().time()
        visible = self._drawing and not document.hidden
        if self._starts_when_complete and is_settled(self._room.status):
            self._starts_when_complete = False
            self._start_standard()
        self._coordinator.update()
        if isinstance(self._start_error, Refused) and self._room.state.run is None:
            self._start_error = None  # The other window's run has ended.
        self._run.update()
        self._recent_writes.add(now, self._room.state.writes)
        self._reporter.update(now, visible=visible)
        # A benchmark needs the CPU, so the page draws half as often while one runs.
        if visible and tick % (4 if self._activity(self._members()) else 2) == 0:
            self._root.draw()
            self._charts.draw()
            self._recent_writes.draw(now)

    def _members(self) -> Members:
        return Members(self._room.status, self._reporter.all, self._reporter.ages)

    def _activity(self, members: Members) -> str:
        """Say which benchmark runs, and where; "" if none does."""
        if self._run.running:
            return f"Running in this window: {self._run.description}."
        if self._coordinator.is_busy:
            return "Starting…"
        run = self._room.state.run
        if run is None:
            return ""
        if run.member == members.status.node_id:
            return "Finishing…"
        name = members.name(run.member)
        if not members.is_connected(run.member):
            return f"Waiting for {name}, which was disconnected during its run."
        return f"Running in {name}: {run.description}."

    def _view(self) -> h.Element:
        room = self._room
        run = self._run
        members = self._members()
        obstacle = start_obstacle(members.status)
        activity = self._activity(members)
        can_start = not (obstacle or activity)
        is_busy = self._coordinator.is_busy
        # Without a majority a lease cannot expire, so the obstacle is what the user must know.
        text = activity if is_busy else obstacle or activity or "No benchmark is running."
        state = h.p(text, class_="state", role="status", data_testid="bench-state")
        form = self._form.view(running=is_busy, can_start=can_start)
        files = downloads(None if is_busy else self._coordinator.result, room)
        halves = None if is_busy else half_buttons(self._coordinator.halves, run)
        refusal = f"Your run did not start: {self._start_error}." if self._start_error else None
        error = h.p(refusal, class_="form-error", role="alert")
        left = (
            scores_panel(room.state, members, self._start_standard, can_start=can_start),
            panel("run", "Choose the settings", form, halves, results(run), files),
            self._faults.view(members.status.connected),
            self._raw_state(),
        )
        right = (
            self._charts.view(members),
            log_panel(members, self._recent_writes.plot.element),
            members_panel(members, room.internals.durability),
            links_panel(members),
        )
        return h.main(
            h.header(h.h1("Cluster benchmark"), state, error, class_="top"),
            h.div(h.div(left, class_="column"), h.div(right, class_="column"), class_="columns"),
            class_="bench",
        )

    def _raw_state(self) -> h.Element:
        key = self._room.link("/").strip("#/")
        text = self._shows_raw_state and raw_state(self._room.status, key)
        toggle = h.with_event(lambda event: setattr(self, "_shows_raw_state", event.target.open))
        details = h.details(
            h.summary("Show all values"),
            h.pre(text, tabindex=0, role="region", aria_label="Values", data_testid="raw-state"),
            on_toggle=toggle,
        )
        return panel("raw", "Raft state", details)

    def _start(self, plan: Plan) -> None:
        self._start_error = None
        with suppress(AlreadyRunning):  # a program has just started a run, which is shown instead
            self._coordinator.start(plan, self._on_outcome)

    def _start_standard(self) -> None:
        self._start_error = None
        with suppress(AlreadyRunning):
            self._coordinator.start_standard(self._on_outcome)

    def _on_outcome(self, outcome: Result | RaftError) -> None:
        if isinstance(outcome, RaftError):
            self._start_error = outcome

    def _leave(self) -> None:
        self._coordinator.stop("its window left")
        self._task.cancel()
        self._room.internals.stop()
