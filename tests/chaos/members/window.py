"""A member in a browser with one window. `chromium` and `firefox` have what differs."""

from __future__ import annotations

import asyncio
from abc import abstractmethod
from collections.abc import Awaitable
from contextlib import suppress
from pathlib import Path
from typing import Any, TypeVar

import msgspec
from playwright.async_api import BrowserContext, ConsoleMessage, Page
from playwright.async_api import Error as PlaywrightError

from tests.chaos.app.src.chaos.answers import Answer
from tests.chaos.app.src.chaos.link_faults import NOTHING_BLOCKED, Blocked, to_json
from tests.chaos.history import QUEUED, Operation
from tests.chaos.members.member import (
    OPERATION_SECONDS,
    START_SECONDS,
    Invitation,
    Member,
    Unavailable,
)
from wraft.core import Status
from wraft.testing.linearizability import CompareAndSet, Put

T = TypeVar("T")

CALL = """([name, ...rest]) => globalThis.chaos === undefined ? null : chaos[name](...rest)"""
READ = "name => globalThis.chaos === undefined ? null : chaos[name]()"
BLOCK = "blocked => globalThis.chaosLinks && (chaosLinks.block(blocked), true)"
READ_SECONDS = 3.0
QUEUE_SECONDS = 1.0
"""How long a queued change may take before its client continues without an answer."""
EXPECTED = ("WebSocket", "ERR_CONNECTION", "favicon")
"""Words of console errors that a browser logs when connections fail."""


class Window(Member):
    """A browser with a profile of its own, which survives the browser."""

    def __init__(self, name: str, invitation: Invitation, origin: str, profile: Path) -> None:
        super().__init__(name, invitation)
        self._url = f"{origin}/chaos/"
        self._origin = origin
        self._profile = profile
        self._page: Page | None = None
        self._blocked = NOTHING_BLOCKED
        self._tasks: set[asyncio.Task[None]] = set()

    # --- parts that differ by browser -----------------------------------------------------------

    @abstractmethod
    async def _launch(self) -> BrowserContext:
        """Start the browser if it does not run."""

    async def _prepare(self, page: Page) -> None:
        """Prepare a new page, before it loads anything."""

    async def _on_loaded(self, page: Page) -> None:
        """Act on the page before its member starts."""

    # --- starting and stopping ------------------------------------------------------------------

    async def bootstrap(self) -> None:
        await self._open(f"{self._url}#overview")
        page = self._require_page()
        await page.get_by_test_id("options").click()
        await page.get_by_test_id(f"durability-{self._invitation.durability}").check()
        await page.get_by_test_id("start").click()
        await page.wait_for_selector("html[data-raft=running]", state="attached")
        self._invitation.key = page.url.partition("#")[2].partition("/")[0]

    async def start(self) -> None:
        if self._page is None:
            url = f"{self._url}#{self._invitation.key}/"
            try:
                await self._open(url)
            except PlaywrightError as error:
                # If a Chromium is killed while it writes its cache, its next tab can crash.
                self.errors.append(f"opened again after an error: {_first_line(error)}")
                await self.close()
                await self._open(url)

    async def _open(self, url: str) -> None:
        context = await self._launch()
        page = await context.new_page()
        page.set_default_timeout(START_SECONDS * 1000)
        page.on("console", self._on_console)
        page.on("crash", self._on_crash)
        page.on("pageerror", lambda error: self.errors.append(f"error in the page: {error}"))
        await self._prepare(page)
        self._page = page
        await page.goto(url, wait_until="commit")
        await self._on_loaded(page)
        self._spawn(self._block_again())

    async def close(self) -> None:
        page, self._page = self._page, None
        if page is not None:
            with suppress(PlaywrightError):
                await page.close(run_before_unload=False)

    @abstractmethod
    async def crash(self) -> None:
        """Kill the process that draws the page, and close the page."""

    async def reload(self) -> None:
        """Reload the page, without waiting until it is ready."""
        await self._require_page().reload(wait_until="commit")
        self._spawn(self._block_again())

    def _require_page(self) -> Page:
        if self._page is None:
            raise Unavailable(f"{self.name} has no window")
        return self._page

    # --- faults of links ------------------------------------------------------------------------

    async def block(self, blocked: Blocked) -> None:
        self._blocked = blocked
        with suppress(Unavailable):
            await self._evaluate(BLOCK, to_json(blocked), seconds=READ_SECONDS)

    async def _block_again(self) -> None:
        """Block the same peers in a new page, if possible before its member starts."""
        for _ in range(int(START_SECONDS / 0.1)):
            if self._blocked == NOTHING_BLOCKED or self._page is None:
                return
            with suppress(Unavailable):
                if await self._evaluate(BLOCK, to_json(self._blocked), seconds=READ_SECONDS):
                    return
            await asyncio.sleep(0.1)

    # --- requests -------------------------------------------------------------------------------

    async def operate(self, operation: Operation) -> Answer:
        match operation:
            case Put(key, value) if key.startswith(QUEUED):
                return await self._call(["enqueue", key, value], QUEUE_SECONDS)
            case Put(key, value):
                call: list[Any] = ["put", key, value]
            case CompareAndSet(key, expected, value):
                call = ["cas", key, expected, value]
            case _:
                call = ["get", operation.key]
        return await self._call(call, OPERATION_SECONDS)

    async def everything(self) -> Answer:
        return await self._call(["everything"], OPERATION_SECONDS)

    async def replace(self, old: str, new: str) -> Answer:
        return await self._call(["replace", old, new], 20.0)

    async def _call(self, call: list[Any], seconds: float) -> Answer:
        page = self._require_page()
        try:
            text = await page.evaluate(CALL, [*call, seconds])
        except PlaywrightError as error:
            # The page has ended and may have received the call before.
            return Answer("unknown", why=_first_line(error))
        if text is None:
            raise Unavailable(f"{self.name} is not ready")
        return msgspec.json.decode(text, type=Answer)

    async def status(self) -> Status:
        return msgspec.json.decode(await self._read("status"), type=Status)

    async def items(self) -> dict[str, str]:
        return msgspec.json.decode(await self._read("items"), type=dict[str, str])

    async def waiting(self) -> int:
        return int(await self._read("waiting"))

    async def _read(self, name: str) -> str:
        text = await self._evaluate(READ, name, seconds=READ_SECONDS)
        if text is None:
            raise Unavailable(f"{self.name} is not ready")
        return str(text)

    async def _evaluate(self, code: str, argument: Any, *, seconds: float) -> Any:
        return await self._within(self._require_page().evaluate(code, argument), seconds)

    async def _within(self, work: Awaitable[T], seconds: float) -> T:
        """Wait for some seconds. Do not cancel the work, as Playwright does not support that."""
        task = asyncio.ensure_future(work)
        done, _ = await asyncio.wait({task}, timeout=seconds)
        if not done:
            task.add_done_callback(_ignore_result)
            raise Unavailable(f"{self.name} does not answer")
        try:
            return task.result()
        except PlaywrightError as error:
            raise Unavailable(_first_line(error)) from error

    async def shown_error(self) -> str:
        try:
            return str(
                await self._evaluate(
                    """() => document.documentElement.dataset.raft === "error"
                      ? document.querySelector('[data-field="error-text"]').textContent : "" """,
                    None,
                    seconds=READ_SECONDS,
                )
            )
        except Unavailable as error:
            return str(error)

    # --- events of the page ---------------------------------------------------------------------

    def _on_crash(self, page: Page) -> None:
        """Drop the page: a crashed page cannot be reloaded."""
        if page is self._page:
            self._page = None

    def _on_console(self, message: ConsoleMessage) -> None:
        if message.type == "error" and not any(word in message.text for word in EXPECTED):
            self.errors.append(f"on the console: {message.text}")

    def _spawn(self, work: Any) -> None:
        task = asyncio.ensure_future(work)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)


def _first_line(error: Exception) -> str:
    return str(error).partition("\n")[0]


def _ignore_result(task: asyncio.Future[Any]) -> None:
    if not task.cancelled():
        task.exception()  # else asyncio logs that it was never retrieved
