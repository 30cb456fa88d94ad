"""The page's interface for programs, `globalThis.bench`.

    bench.run(planJSON)   returns a Promise of the result as JSON. It is rejected if the plan is
                          invalid, any window has a run, or the cluster does not answer
    bench.stop()          ends the run early; the Promise gets the result so far
    bench.status()        returns the progress as JSON
    bench.pictures(on)    false: the page draws nothing, leaving the CPU to the run

It exists as soon as the page is ready.
"""

from __future__ import annotations

import platform
import sys
from collections.abc import Callable
from importlib.metadata import PackageNotFoundError, version
from typing import Any, Final

import msgspec
from js import Error, Object, Promise, document, globalThis, location, navigator
from pyodide.ffi import create_once_callable, create_proxy, to_js

from bench.coordinator import Coordinator
from bench.load.recorder import Phase
from bench.load.runner import AlreadyRunning, Runner, RunStatus
from bench.measurement.result import Environment, Result
from bench.plan import InvalidPlan, parse_plan
from wraft.core import RaftError

PACKAGES: Final = (
    *(
        "wraft-bench",
        "wraft-core",
        "wraft-web",
        "wraft-transport-webrtc",
        "wraft-storage-localstorage",
    ),
    *("msgspec", "anyio"),
)
"""Packages whose versions are part of a result."""


class Automation:
    """Adds the interface to the page, and tells `runner` when the window is hidden.

    :param set_drawing: called with whether the page should draw
    """

    def __init__(
        self, coordinator: Coordinator, runner: Runner, set_drawing: Callable[[bool], None]
    ) -> None:
        self._coordinator = coordinator
        self._runner = runner
        functions = {
            "run": self.run,
            "stop": lambda *_: coordinator.stop(),
            "status": self.status,
            "pictures": set_drawing,
        }
        proxies = {name: create_proxy(function) for name, function in functions.items()}
        globalThis.bench = to_js(proxies, dict_converter=Object.fromEntries)
        document.addEventListener("visibilitychange", create_proxy(self._on_visibility))
        if document.hidden:
            self._on_visibility(None)

    def run(self, plan: str = "{}") -> Any:
        """Start a run; return a Promise of its result."""

        def start(resolve: Any, reject: Any) -> None:
            def done(outcome: Result | RaftError) -> None:
                if isinstance(outcome, RaftError):
                    reject(Error.new(str(outcome)))
                else:
                    resolve(outcome.to_json())

            try:
                self._coordinator.start(parse_plan(plan), done)
            except (InvalidPlan, AlreadyRunning) as error:
                reject(Error.new(str(error)))

        return Promise.new(create_once_callable(start))

    def status(self) -> str:
        """Return the progress as JSON."""
        status = self._runner.status()
        if self._coordinator.is_busy and not status.running:
            status = RunStatus(running=True, phase=Phase.WARMING)
        return msgspec.json.encode(status).decode()

    def _on_visibility(self, _event: Any) -> None:
        self._runner.set_hidden(hidden=bool(document.hidden))


def environment(durability: str) -> Environment:
    """Describe the browser and the software of this page."""
    return Environment(
        durability=durability,
        browser=str(navigator.userAgent),
        python=f"{platform.python_version()} ({sys.platform})",
        versions={name: found for name in PACKAGES if (found := _version(name))},
        processors=int(navigator.hardwareConcurrency or 0) or None,
        address=str(location.href).partition("#")[0],
    )


def _version(name: str) -> str:
    try:
        return version(name)
    except PackageNotFoundError:
        return ""
