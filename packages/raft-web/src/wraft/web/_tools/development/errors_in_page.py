"""Reports Python's errors to `reload.js`, which shows them. Runs in the page of `wraft web dev`.

The page's setting `entry` is "raft_web_errors:my_app.page:MyPage", so the shell looks for
"my_app.page:MyPage" in this module.
"""

from __future__ import annotations

import asyncio
import functools
import importlib
import logging
import traceback
from collections.abc import Callable
from typing import Any, Final

from js import CustomEvent, Object, window
from pyodide.ffi import to_js

from wraft.core import StateChecks
from wraft.core.errors import UnsupportedVersion, WrongApp
from wraft.core.unstable import releases_of
from wraft.web.app import FullRoom

_CHECK_INTERVAL: Final = 0.5
"""Seconds between checks for a view or a handler that has modified the state."""


def __getattr__(entry: str) -> Callable[[], Any]:
    module, _, name = entry.partition(":")
    if not name:
        raise AttributeError(entry)
    logging.getLogger().addHandler(_Reporter(logging.ERROR))
    page_class = getattr(importlib.import_module(module), name)
    return functools.partial(_make_page, page_class)


class _Reporter(logging.Handler):
    """Reports what the page logs as an error."""

    def emit(self, record: logging.LogRecord) -> None:
        error = record.exc_info[1] if record.exc_info else None
        if isinstance(error, UnsupportedVersion | WrongApp):
            _report("data", str(error))
        elif error is not None:
            _report("error", "".join(traceback.format_exception(error)))


def _report(kind: str, text: str) -> None:
    options = {"detail": {"kind": kind, "text": text}}
    event = CustomEvent.new("raft-web-error", to_js(options, dict_converter=Object.fromEntries))
    window.dispatchEvent(event)


def _make_page(page_class: Callable[[], Any]) -> Any:
    """Make the app's page, with checks of its State."""
    page = page_class()
    mount = page.mount
    mounted = False

    def on_failed(error: Exception) -> None:
        """Report a command's exception, which would otherwise be treated as an ordinary result."""
        if mounted:  # otherwise the log is replaying an old failure
            _report("error", "".join(traceback.format_exception(error)))

    def mount_watched(room: FullRoom[Any], root: Any) -> None:
        nonlocal mounted
        mounted = True
        check_data(room)
        mount(room, root)

    def check_data(room: FullRoom[Any]) -> None:
        if (error := room.status.state.error) is not None:
            _report("data", str(error))
        else:
            asyncio.get_running_loop().call_later(_CHECK_INTERVAL, check_data, room)

    def check_unchanged() -> None:
        asyncio.get_running_loop().call_later(_CHECK_INTERVAL, check_unchanged)
        checks.check_unchanged()

    releases_of(type(page.make_state())).make_draft()
    checks = StateChecks(lambda error: _report("nondeterminism", str(error)), on_failed=on_failed)
    page.options = page.options._replace(checks=checks)
    page.mount = mount_watched
    check_unchanged()
    return page
