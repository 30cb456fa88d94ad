"""The browsers that tests and benchmarks drive: those on PATH, else Playwright's own.

Playwright starts most of them, with `launch_options`. It keeps all pages of such a browser active.
A `ChromiumProcess` is a Chromium as users run it: it throttles hidden pages, and can be killed.
"""

from __future__ import annotations

import os
import socket
import subprocess
import time
from pathlib import Path
from shutil import which
from typing import Any

from tools.harness.processes import kill_tree


def _has_default_route() -> bool:
    with socket.socket(type=socket.SOCK_DGRAM) as probe:
        return probe.connect_ex(("203.0.113.1", 9)) == 0  # This sends nothing.


_WEBRTC_OVER_LOOPBACK = ("--allow-loopback-in-peer-connection", "--use-fake-ui-for-media-stream")
"""Chromium uses only the default route for WebRTC, unless the page may use the microphone. Users
do not have these options, so they are only for machines without a network."""

CHROMIUM = which("chromium") or which("chromium-browser") or which("google-chrome")
FIREFOX = which("firefox-esr") or which("firefox")
CHROMIUM_ARGUMENTS = (
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    # This turns off the heap profiler, which Chromium 156 enables in a small share of its launches.
    # It can crash a page by reading past a JSPI stack, on which Pyodide's own event loop runs.
    "--enable-benchmarking",
    *(() if _has_default_route() else _WEBRTC_OVER_LOOPBACK),
)

STORAGE_TYPES = "cache_storage,cookies,file_systems,indexeddb,local_storage,service_workers"
"""A page's storage types, as Chromium's DevTools name them."""


def launch_options(browser: str) -> dict[str, Any]:
    """Return the options of Playwright's `launch` for "chromium" or "firefox"."""
    executable = FIREFOX if browser == "firefox" else CHROMIUM
    options: dict[str, Any] = {"args": [*CHROMIUM_ARGUMENTS]} if browser == "chromium" else {}
    if executable:
        options["executable_path"] = executable
        if browser == "firefox":
            # WebDriver BiDi drives a stock Firefox; Playwright's own Firefox has another protocol.
            options["channel"] = "moz-firefox"
    return options


class ChromiumProcess:
    """A Chromium that Playwright has not started.

    Connect to it with `playwright.chromium.connect_over_cdp(endpoint, no_defaults=True)`.

    :param profile: the folder of its profile, which is created if missing
    :param executable: the one to use if no Chromium is on PATH
    :param display: the X display of its windows; None starts it headless
    """

    def __init__(
        self, profile: Path, executable: str, *arguments: str, display: str | None = None
    ) -> None:
        self._port_file = profile / "DevToolsActivePort"
        self._port_file.unlink(missing_ok=True)
        self._process = subprocess.Popen(
            [
                CHROMIUM or executable,
                *CHROMIUM_ARGUMENTS,
                *arguments,
                *(() if display else ("--headless=new",)),
                "--remote-debugging-port=0",
                f"--user-data-dir={profile}",
                "about:blank",
            ],
            env={**os.environ, **({"DISPLAY": display} if display else {})},
            stderr=subprocess.DEVNULL,
            start_new_session=True,  # Ctrl-C is for the program that started it
        )
        self.pid = self._process.pid

    def endpoint(self) -> str:
        """Wait until it accepts connections; return the address of its DevTools.

        :raises RuntimeError: it exited during startup
        """
        while self._process.poll() is None:
            if self._port_file.exists():
                lines = self._port_file.read_text().splitlines()
                if len(lines) == 2:
                    return f"ws://127.0.0.1:{lines[0]}{lines[1]}"
            time.sleep(0.01)
        raise RuntimeError(f"Chromium ended with status {self._process.returncode} at its start")

    def kill(self) -> None:
        """Kill all of its processes immediately. The profile keeps only what is on disk."""
        kill_tree(self._process)

    def close(self) -> None:
        """Shut it down gracefully, and wait for it to exit."""
        self._process.terminate()
        self._process.wait()
