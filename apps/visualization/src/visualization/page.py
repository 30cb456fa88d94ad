"""Runs the page in a browser: its URL, keyboard shortcuts and animation loop."""

import traceback
from typing import Any

from js import document, matchMedia, requestAnimationFrame, setTimeout, window
from pyodide.ffi import create_proxy

from visualization.address import Address, read_address, write_address
from visualization.controls import Controls
from visualization.drawing.panels import layout
from wraft.web import Root
from wraft.web import html as h

_LONGEST_FRAME = 0.1
"""Seconds. After a longer pause, as in a hidden window, the history resumes where it was."""
_STILL = 1.5
"""Seconds between frames for users who prefer reduced motion."""
_ADDRESS_INTERVAL = 400
"""Milliseconds between changes of the URL. Safari raises an error after 100 in 30 seconds."""


class Page:
    """Shows the visualization in a DOM element."""

    def __init__(self, element: Any) -> None:
        self._still = matchMedia("(prefers-reduced-motion: reduce)")
        address = read_address(window.location.hash)
        self._bar = _AddressBar()
        self._controls = Controls(address, self._bar.show, autoplay=not self._still.matches)
        self._only_moved = False  # nothing outside the circle has changed since the last drawing
        self._requested = False  # the browser will call `_frame`
        self._last = 0.0  # the time of the last frame, in seconds
        self._on_frame = create_proxy(self._frame)
        self._root = Root(
            element, self._view, refresh=self._request_frame, report=traceback.print_exception
        )
        self._root.draw()
        window.addEventListener("keydown", create_proxy(self._on_key))
        window.addEventListener("hashchange", create_proxy(self._on_hash))

    def _view(self) -> h.Child:
        if not self._only_moved:
            self._layout = layout(self._controls)
        self._only_moved = False
        self._request_frame()
        return self._layout()

    def _request_frame(self) -> None:
        if not self._requested:
            self._requested = True
            requestAnimationFrame(self._on_frame)

    def _frame(self, timestamp: float) -> None:
        self._requested = False
        now = timestamp / 1000
        still = self._still.matches
        if not self._controls.playing:
            self._last = 0.0
        elif still and now - self._last < _STILL:
            self._request_frame()
        else:
            passed = min(now - self._last, _LONGEST_FRAME) if self._last else 0.0
            self._last = now
            self._only_moved = not self._controls.advance(None if still else passed)
            self._root.draw()

    def _on_hash(self, _event: Any) -> None:
        self._bar.cancel()
        self._controls.open(read_address(window.location.hash))
        self._root.draw()

    def _on_key(self, event: Any) -> None:
        if document.querySelector("dialog[open]") or event.target.closest("input"):
            return
        if event.key == " " and not event.target.closest("button, [role=button]"):
            event.preventDefault()
            self._controls.toggle()
        elif event.key == "ArrowRight":
            self._controls.step()
        elif event.key == "ArrowLeft":
            self._controls.back()
        self._root.draw()


class _AddressBar:
    """Shows the latest address, as often as browsers allow."""

    def __init__(self) -> None:
        self._pending: Address | None = None
        self._throttled = False
        self._on_timer = create_proxy(self._flush)

    def show(self, address: Address) -> None:
        self._pending = address
        if not self._throttled:
            self._flush()

    def cancel(self) -> None:
        """Forget an address that is not shown yet."""
        self._pending = None

    def _flush(self) -> None:
        address, self._pending = self._pending, None
        self._throttled = address is not None
        if address is not None:
            setTimeout(self._on_timer, _ADDRESS_INTERVAL)
            window.history.replaceState(None, "", write_address(address))
