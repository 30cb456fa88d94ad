"""Three windows that only send the messages and store the records of a write: the browser's limit.

`pages/limit.mjs` has their code.
"""

import asyncio
import time
from typing import Any

from msgspec import Struct, convert
from msgspec.structs import asdict
from playwright.async_api import Page

from benchmarks.browser.figures import Run
from benchmarks.browser.loads import Load

MIN_MESSAGE = 8
"""Bytes of the smallest message: its kind and its number."""
CATCH_UP_SECONDS = 30.0


class MessageSizes(Struct, frozen=True):
    """Bytes, as measured with the bench app."""

    message: float
    """The leader's message, per write. A follower's request and the stored records are taken to be
    as large."""
    answer: float
    """A follower's answer to a message, however many writes that has."""


class Limit:
    """Three connected pages: the first is the leader, the others are followers."""

    def __init__(self, pages: list[Page]) -> None:
        self._pages = pages

    @classmethod
    async def open(cls, pages: list[Page], addresses: tuple[str, ...]) -> Limit:
        """Open the pages and connect them. Their offers and answers pass through this process."""
        for page, address in zip(pages, addresses, strict=True):
            await page.goto(address)
            await page.wait_for_function("globalThis.limit !== undefined")
        # Each page numbers the other two from 0.
        for offerer, other, its, theirs in ((0, 1, 0, 0), (0, 2, 1, 0), (1, 2, 1, 1)):
            offer = await pages[offerer].evaluate("at => limit.offer(at)", its)
            answer = await pages[other].evaluate(
                "([at, sdp]) => limit.answer(at, sdp)", [theirs, offer]
            )
            await pages[offerer].evaluate("([at, sdp]) => limit.accept(at, sdp)", [its, answer])
        return cls(pages)

    async def run(self, load: Load, sizes: MessageSizes, seconds: float) -> Run:
        """Run a load of writes. Like ours, it delays and batches the messages to one follower.

        :raises RuntimeError: a counted write was not stored in two windows
        """
        rounded = {name: max(round(size), MIN_MESSAGE) for name, size in asdict(sizes).items()}
        mode = {"batch": load.batch, "durability": load.setup.durability}
        for page in self._pages:
            await page.evaluate("settings => limit.prepare(settings)", rounded | mode)
        plan = {
            "seconds": seconds,
            "depth": load.outstanding // load.batch,
            "batch": load.batch,
            "from": "follower" if load.follower else "leader",
        }
        page = self._pages[1 if load.follower else 0]
        result: dict[str, Any] = await page.evaluate("plan => limit.run(plan)", plan)
        run = convert(result, Run)
        await self._check(run.operations // load.batch, rounded["message"] * load.batch)
        return run

    async def _check(self, messages: int, size: int) -> None:
        """Check that the leader and one follower have stored each message.

        A follower may have more records, from late messages of the previous run.
        Only one has a record for each message. It may be behind, while the other one answers.
        """
        end = time.monotonic() + CATCH_UP_SECONDS
        while True:
            leader, *others = [await page.evaluate("limit.written()") for page in self._pages]
            complete = [other["records"] >= messages and other["last"] == size for other in others]
            if any(complete) or time.monotonic() > end:
                break
            await asyncio.sleep(0.1)
        if leader != {"records": messages, "last": size} or not any(complete):
            raise RuntimeError(
                f"{messages} messages of {size} bytes were sent, but stored were {leader} by the "
                f"leader and {others} by the followers"
            )
