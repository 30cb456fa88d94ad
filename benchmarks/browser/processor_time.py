"""The processor time of a browser's processes. Only Chromium reports it."""

from collections.abc import Awaitable, Iterable
from typing import Any

from msgspec.structs import replace
from playwright.async_api import BrowserContext, CDPSession

from benchmarks.browser.figures import ProcessorTime, Run


class ProcessorMeter:
    """Measures the browsers of some windows."""

    def __init__(self, sessions: list[CDPSession]) -> None:
        self._sessions = sessions

    @classmethod
    async def connect(cls, contexts: Iterable[BrowserContext]) -> ProcessorMeter:
        """Connect to the browsers of these contexts."""
        browsers = {
            id(context.browser): context.browser
            for context in contexts
            if context.browser is not None
        }
        return cls(
            [
                await browser.new_browser_cdp_session()
                for browser in browsers.values()
                if browser.browser_type.name == "chromium"
            ]
        )

    async def measure(self, work: Awaitable[Run]) -> Run:
        """Do some work; return its run with the processor time that all processes used."""
        before = await self._total()
        run = await work
        after = await self._total()
        return replace(run, processor=after - before) if self._sessions else run

    async def _total(self) -> ProcessorTime:
        replies = [await session.send("SystemInfo.getProcessInfo") for session in self._sessions]
        return sum_processes(process for reply in replies for process in reply["processInfo"])


def sum_processes(processes: Iterable[Any]) -> ProcessorTime:
    """Sum the processor time of the processes that a browser reported, by their kinds."""
    sums = {"pages": 0.0, "network": 0.0, "storage": 0.0, "rest": 0.0}
    for process in processes:
        kind = str(process["type"]).partition(".")[0]  # "network.mojom.NetworkService"
        name = "pages" if kind == "renderer" else kind
        sums[name if name in sums else "rest"] += float(process["cpuTime"])
    return ProcessorTime(**sums)
