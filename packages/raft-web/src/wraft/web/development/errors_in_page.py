"""Reports Python's errors to `reload.js`, which shows them. Runs in the page of `wraft web dev`.

The page's setting `entry` is "raft_web_errors:my_app.page:MyPage", so the shell looks for
"my_app.page:MyPage" in this module.
"""

from __future__ import annotations

import functools
import importlib
import logging
import traceback
from collections.abc import Callable
from typing import Any

from js import CustomEvent, Object, window
from pyodide.ffi import to_js

from wraft.core import UnsupportedVersion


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
        text = record.getMessage()
        if isinstance(error, UnsupportedVersion) or "cannot be read by this version" in text:
            _report("data", str(error or text.partition("votes: ")[2] or text))
        elif error is not None:
            _report("error", "".join(traceback.format_exception(error)))


def _report(kind: str, text: str) -> None:
    options = {"detail": {"kind": kind, "text": text}}
    event = CustomEvent.new("raft-web-error", to_js(options, dict_converter=Object.fromEntries))
    window.dispatchEvent(event)


def _make_page(page_class: Callable[[], Any]) -> Any:
    """Make the app's page. Errors in `State.apply` are results, so nobody else reports them."""
    page = page_class()
    make_state, mount = page.make_state, page.mount
    mounted = False

    def make_watched_state() -> Any:
        state = make_state()
        original = getattr(type(state), "apply", None)
        if original is not None and not hasattr(original, "watched"):

            @functools.wraps(original)
            def apply(*arguments: Any) -> Any:
                try:
                    return original(*arguments)
                except Exception as error:
                    if mounted:  # else it happened earlier, and the log repeats it
                        _report("error", "".join(traceback.format_exception(error)))
                    raise

            apply.watched = True  # type: ignore[attr-defined]
            type(state).apply = apply
        return state

    def mount_watched(*arguments: Any) -> None:
        nonlocal mounted
        mounted = True
        mount(*arguments)

    page.make_state, page.mount = make_watched_state, mount_watched
    return page
