"""Three windows of the bench app as one cluster, driven through their `globalThis.bench`."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import TypeVar

import msgspec
from msgspec import Struct
from playwright.async_api import ConsoleMessage, Page

from benchmarks.browser.figures import Run
from benchmarks.browser.limit import MessageSizes
from benchmarks.browser.loads import COMMAND_BYTES, KEEPER, Load, Setup
from benchmarks.browser.serving import Served
from wraft.web._shell.page.urls import OVERVIEW

COLLECT_CONNECTIONS = """
// Collects the page's connections, to query their statistics.
globalThis.connections = [];
globalThis.RTCPeerConnection = class extends RTCPeerConnection {
  constructor(...given) { super(...given); connections.push(this); }
};
"""

SENT = """async () => {
  const sent = [];
  for (const connection of connections) {
    for (const stat of (await connection.getStats()).values()) {
      if (stat.type === "data-channel") sent.push([stat.messagesSent, stat.bytesSent]);
    }
  }
  return sent;
}"""
"""Returns the messages and bytes that the page has sent, by connection."""

LINEARIZABLE = "linearizable"
LEADER_SECONDS = 60.0
TRIES = 5

T = TypeVar("T")


class ClusterFailed(Exception):
    """The cluster could not be measured; the message says why."""


class Latency(Struct, frozen=True):
    """Latencies in milliseconds."""

    p50: float
    p99: float
    max: float


class Operations(Struct, frozen=True):
    """The writes, or the reads, of a result."""

    acknowledged: int
    latency: Latency


class Verdict(Struct, frozen=True):
    """The check of linearizability of a result."""

    result: str
    violation: str


class Point(Struct, frozen=True):
    """An interval of a result. `max` is in milliseconds."""

    at: float
    seconds: float
    writes: int
    max: float


class Environment(Struct, frozen=True):
    """The cluster of a result."""

    durability: str


class Result(Struct, frozen=True):
    """The used part of a result of the bench app: see `bench.measurement.result`."""

    ended: str
    seconds: float
    writes: Operations
    reads: Operations
    errors: dict[str, int]
    elections: int
    points: list[Point]
    verdict: Verdict
    environment: Environment

    @property
    def error(self) -> str:
        """Why the result cannot be used: its operations were not linearizable or not checked."""
        result, violation = self.verdict.result, self.verdict.violation
        if violation:
            return f"{result}: {violation}"
        return result if result != LINEARIZABLE and self.writes.acknowledged else ""

    def run(self) -> Run:
        """Convert the result. The percentiles of a mixed load are those of its writes."""
        latency = self.writes.latency
        return Run(
            self.writes.acknowledged + self.reads.acknowledged,
            self.seconds,
            latency.p50 / 1000,
            latency.p99 / 1000,
            max(latency.max, self.reads.latency.max) / 1000,
            sum(self.errors.values()),
        )


class BenchCluster:
    """The cluster, and its pages."""

    def __init__(self, pages: list[Page], errors: list[str]) -> None:
        self.pages = pages
        self._errors = errors
        self._leader = 0
        self.elections = 0
        """How many measurements were repeated because the leader had changed."""

    @classmethod
    async def form(cls, pages: list[Page], served: Served, setup: Setup) -> BenchCluster:
        """Start a cluster in the first window, and let the others join it."""
        cluster, addresses = cls(pages, []), served.bench[setup]
        for page in pages:
            page.on("console", cluster._on_console)
            page.on("pageerror", lambda error: cluster._errors.append(str(error)))
            await page.add_init_script(COLLECT_CONNECTIONS)
        first, *others = pages
        await first.goto(f"{addresses[0]}#{OVERVIEW}")
        for button in ("options", f"durability-{setup.durability}", "start"):
            await first.get_by_test_id(button).click()
        await _wait_for(first, "running")
        key = first.url.partition("#")[2]
        for page, address in zip(others, addresses[1:], strict=True):
            await page.goto(f"{address}#{key}", wait_until="commit")
        settled = "if a keeper fails" if setup == KEEPER else "any one may fail"
        for page in pages:
            await _wait_for(page, "running")
            await page.wait_for_function("globalThis.bench !== undefined")
            await page.evaluate("bench.pictures(false)")  # the limit draws nothing either
            safe = page.get_by_test_id("fault-tolerance").get_by_text(settled)
            await safe.wait_for(state="attached")
        await cluster.find_leader()
        return cluster

    def _on_console(self, message: ConsoleMessage) -> None:
        if message.type == "error":
            self._errors.append(message.text)

    async def find_leader(self) -> None:
        """Wait until one of the windows is the leader, and remember which.

        :raises TimeoutError: it takes too long
        """
        async with asyncio.timeout(LEADER_SECONDS):
            while True:
                roles = [await _role(page) for page in self.pages]
                if roles.count("leader") == 1:
                    self._leader = roles.index("leader")
                    return
                await asyncio.sleep(0.1)

    def page(self, *, follower: bool = False) -> Page:
        """Return the leader's window, or one of a follower."""
        return self.pages[(self._leader + follower) % len(self.pages)]

    async def run(self, load: Load, seconds: float) -> Run:
        """Run a load. Repeat it if the leader has changed, as that would measure an election.

        If no write was acknowledged, the next run is twice as long: a disk may be that slow.

        :raises ClusterFailed: the leader changes each time, or no write is acknowledged
        """
        run, _ = await self._run(load, seconds, lambda: asyncio.sleep(0))
        return run

    async def _run(
        self, load: Load, seconds: float, look: Callable[[], Awaitable[T]]
    ) -> tuple[Run, T]:
        """Also return what `look` gave before the run that counts."""
        why = ""
        for _ in range(TRIES):
            await self.find_leader()
            before = await look()
            result = await self.result(load, seconds)
            if result.elections:
                self.elections += 1
                why = "the leader changed"
            elif result.writes.acknowledged:
                return result.run(), before
            else:
                why = f"no write was acknowledged; errors: {result.errors or 'none'}"
                seconds *= 2
        raise ClusterFailed(
            f"{load.name}: {why} in each of {TRIES} runs; "
            f"errors of the pages: {self._errors or 'none'}"
        )

    async def result(self, load: Load, seconds: float) -> Result:
        """Run a load once.

        :raises ClusterFailed: the operations were not linearizable
        """
        plan = {
            "outstanding": load.outstanding,
            "payload": COMMAND_BYTES,
            "seconds": seconds,
            "warm_up": 0.0,
            "reads": load.reads,
        }
        page = self.page(follower=load.follower)
        text: str = await page.evaluate(
            "plan => bench.run(plan)", msgspec.json.encode(plan).decode()
        )
        result = msgspec.json.decode(text, type=Result)
        if result.environment.durability != load.setup.durability:
            raise ClusterFailed(f"{load.name}: the cluster has another durability")
        if error := result.error:
            raise ClusterFailed(f"{load.name}: {error}")
        return result

    async def message_sizes(self, load: Load, seconds: float) -> MessageSizes:
        """Run a load to measure its messages: for longer, until heartbeats weigh little."""
        run, before = await self._run(load, seconds, self._sent)
        if run.operations < 20 * load.outstanding and seconds < 4:
            return await self.message_sizes(load, 2 * seconds)
        after = await self._sent()
        sent = [_difference(*pair) for pair in zip(before, after, strict=True)]
        return sizes_of(sent.pop(self._leader), sent, run.operations)

    async def _sent(self) -> list[list[list[int]]]:
        return [await page.evaluate(SENT) for page in self.pages]


Traffic = list[tuple[int, int]]
"""Messages and bytes that a window has sent, by connection."""


def sizes_of(leader: Traffic, followers: list[Traffic], writes: int) -> MessageSizes:
    """Use the busiest connections, as a slower follower may get its messages in batches."""
    _, size = max(leader)
    answers, answered = max(max(follower) for follower in followers)
    return MessageSizes(size / writes, answered / max(answers, 1))


def _difference(before: list[list[int]], after: list[list[int]]) -> Traffic:
    return [
        (messages - old_messages, size - old_size)
        for (old_messages, old_size), (messages, size) in zip(before, after, strict=True)
    ]


async def _wait_for(page: Page, state: str) -> None:
    """Wait until the page is in this state."""
    await page.wait_for_selector(f"html[data-raft={state}]", state="attached")


async def _role(page: Page) -> str:
    return await page.get_by_test_id("role").text_content() or ""
