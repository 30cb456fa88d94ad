"""The JavaScript side of `wraft.web._shell.runtime.event_loop`. Only Pyodide can import it."""

from __future__ import annotations

import asyncio
import math
from typing import Any, cast

from js import MessageChannel, clearTimeout, setTimeout
from pyodide.ffi import create_proxy
from pyodide.webloop import PyodideFuture, PyodideTask, WebLoop

from wraft.transport.common.browser import make_caller
from wraft.web._shell.runtime.event_loop import FastLoop


def install() -> FastWebLoop:
    """Turn Pyodide's running loop into a `FastLoop`, in place. Call it once in a page.

    Callbacks that were scheduled before still run.
    """
    return FastWebLoop.take_over(asyncio.get_event_loop())


def allow_late_timers(loop: Any) -> None:
    """Make Pyodide's own loop accept a time in the past, as asyncio's does. Idempotent.

    It normally raises ValueError, and anyio's deadlines are occasionally in the past.
    """

    def call_later(delay: float, *arguments: Any, **named: Any) -> Any:
        return type(loop).call_later(loop, max(delay, 0), *arguments, **named)

    loop.call_later = call_later


class FastWebLoop(FastLoop, WebLoop):  # type: ignore[misc]  # Pyodide has no types here
    """Pyodide's event loop with the scheduling of `FastLoop`."""

    @classmethod
    def take_over(cls, loop: asyncio.AbstractEventLoop) -> FastWebLoop:
        """Change the class of `loop`, which must be Pyodide's `WebLoop`."""
        if not isinstance(loop, WebLoop):
            raise TypeError(f"This is not Pyodide's event loop: {loop!r}")
        vars(loop).pop("call_later", None)  # of `allow_late_timers`
        loop.__class__ = cls
        fast = cast("FastWebLoop", loop)
        fast.open_channel()
        return fast

    def open_channel(self) -> None:
        """Create the message channel and the proxies."""
        self._start_empty()
        # Proxies are expensive, so there is one for each callback, as long as the page exists.
        channel = MessageChannel.new()
        # Without this reference the browser may collect the port, and its listener with it.
        self._port = channel.port1
        # The event is omitted, because proxying it would take longer than the rest of the call.
        # If the call for a message were ever lost, the loop would stop permanently.
        self._make_handler = make_caller("")
        self._port.onmessage = self._make_handler(create_proxy(self._message_came))
        self._post = channel.port2.postMessage
        self._on_timer = self._make_handler(create_proxy(self._timer_fired))
        self._timer_id: Any = None
        self._document: Any = None
        self._ticker: Any = None
        self._is_framed = False
        self._is_hidden = False  # a copy, because each timer needs it and JavaScript is slow to ask
        self._next_tick = math.inf

    def use_ticker(self, ticker: Any, document: Any, *, is_framed: bool = False) -> None:
        """Keep timers accurate in a hidden window. Browsers throttle its timers, but not workers.

        :param ticker: the worker that runs `ticker.js`
        :param document: the page's, which knows whether it is hidden
        :param is_framed: always use the ticker, because a frame that is scrolled out of view is
            throttled without being told
        """
        self._ticker = ticker
        self._document = document
        self._is_framed = is_framed
        ticker.onmessage = self._make_handler(create_proxy(self._on_tick))
        document.addEventListener("visibilitychange", create_proxy(self._on_visibility_change))
        self._on_visibility_change(None)

    def _on_tick(self) -> None:
        self._next_tick = math.inf
        self.tick()
        self._request_tick()

    def _on_visibility_change(self, _event: Any) -> None:
        self._is_hidden = self._is_framed or self._document.hidden
        self._request_tick()

    def _request_tick(self) -> None:
        """Have the ticker call at the time of the earliest timer, unless it calls before that."""
        when = self._timer_set_for
        if self._is_hidden and when < self._next_tick:
            self._next_tick = when
            self._ticker.postMessage(max(0, math.ceil((when - self.time()) * 1000)))

    def _post_message(self) -> None:
        self._post(0)

    def _set_timer(self, milliseconds: int) -> None:
        self._timer_id = setTimeout(self._on_timer, milliseconds)
        self._request_tick()

    def _clear_timer(self) -> None:
        clearTimeout(self._timer_id)

    def _claim_thread(self) -> None:
        self._install_running_loop()
        self._install_asyncgen_hooks()

    # Pyodide's own methods add a callback to each future, for a handler that only its console sets.
    # That would be one more turn of the loop for each await.

    def create_future(self) -> asyncio.Future[Any]:
        """A future that JavaScript can await as well."""
        future: asyncio.Future[Any] = PyodideFuture(loop=self)
        return future

    def create_task(
        self, coro: Any, *, name: Any = None, context: Any = None, eager_start: Any = None
    ) -> asyncio.Task[Any]:
        """Start a task. As in Pyodide's own loop, it never starts eagerly."""
        task: asyncio.Task[Any]
        if self._task_factory is None:
            task = PyodideTask(coro, loop=self, name=name, context=context)
        else:
            task = super().create_task(coro, name=name, context=context, eager_start=eager_start)
        return task
