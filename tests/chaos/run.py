"""Makes a run: starts a cluster, clients and faults, ends the faults, and checks the results."""

from __future__ import annotations

import asyncio
import json
import signal
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import AsyncExitStack, contextmanager, suppress
from itertools import islice
from math import inf
from random import Random

import msgspec

from tests.chaos import plan
from tests.chaos.checks import ExpectedStop, FinalState, QueueLoss, Sample, check_run
from tests.chaos.clients import Client
from tests.chaos.cluster import POLL_SECONDS, Cluster
from tests.chaos.history import History
from tests.chaos.injector import Injector, Occurrence
from tests.chaos.members.member import Member, Unavailable
from tests.chaos.outcome import Options, Outcome
from tests.chaos.plan import FaultKind, MemberKind, Setting, Step
from tests.chaos.setup import make_cluster
from tools.harness.display import XVFB, x_display
from tools.harness.repository import revision
from wraft.testing.linearizability import Get, Put

SAMPLE_SECONDS = 0.5
FINISH_SECONDS = 8.0
"""How long clients wait at the end for their last answers."""
RECOVERY_SECONDS = 150.0
"""How long the cluster may take after the last fault to become healthy, and then equal."""
UNSAVED_SECONDS = 60.0
"""How old changes of local storage can be that a killed Chromium loses."""
SAMPLE_DELAY = 5.0
"""How much later than a stop a sample may show it, in seconds."""

WRITE_ATTEMPTS = READ_ATTEMPTS = 5


async def run(options: Options, log: Callable[[str], None]) -> Outcome:
    """Make a run. No process remains after it, also if it fails or is cancelled.

    :raises Unavailable: the cluster did not start
    """
    async with AsyncExitStack() as stack:
        display = None
        if MemberKind.CHROMIUM in options.members and XVFB is not None:
            display = stack.enter_context(x_display())
        setting = Setting(options.members, options.durability, display=display is not None)
        cluster = await stack.enter_async_context(make_cluster(setting, options.site, display))
        options.out.mkdir(parents=True, exist_ok=True)
        log("starting " + ", ".join(member.name for member in cluster.members))
        await cluster.start()
        history = stack.enter_context(History(options.out / "history.jsonl"))
        return await _Run(options, setting, cluster, history, log).run()


class _Run:
    def __init__(
        self,
        options: Options,
        setting: Setting,
        cluster: Cluster,
        history: History,
        log: Callable[[str], None],
    ) -> None:
        self._options = options
        self._setting = setting
        self._cluster = cluster
        self._history = history
        self._log = log
        self._samples: list[Sample] = []
        self._stop = asyncio.Event()
        """Ends the clients and the samples."""
        self._injector = Injector(cluster, history.now, log)

    async def run(self) -> Outcome:
        clients = self._make_clients()
        interval = len(clients) / self._options.rate
        tasks = [asyncio.create_task(client.run(interval, self._stop)) for client in clients]
        tasks.append(asyncio.create_task(self._sample()))
        try:
            with _stop_on_interrupt(self._injector.stop):
                await self._inject_faults()
            faults_ended = self._history.now()
            healthy = await self._recover()
            self._stop.set()
            await asyncio.gather(*tasks)
            seconds = self._history.now()
            versions = ", ".join(sorted({member.version for member in self._cluster.members}))
            await asyncio.gather(*(client.finish(FINISH_SECONDS) for client in clients))
            timeout = RECOVERY_SECONDS if healthy else 5.0
            finals = await final_states(self._cluster, self._history, timeout)
        finally:
            await self._injector.cancel()
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
            await asyncio.gather(*(client.finish(0.0) for client in clients))
        self._history.close()
        self._log("checking")
        occurrences, entries = self._injector.occurrences, self._history.entries
        return Outcome(
            options=self._options,
            setting=self._setting,
            names=tuple(member.name for member in self._cluster.members),
            versions=versions,
            revision=revision(),
            seconds=seconds,
            faults_ended=faults_ended,
            samples=self._samples,
            occurrences=occurrences,
            results=check_run(
                entries,
                self._samples,
                finals,
                expected_stops(occurrences),
                queue_losses(occurrences, [member.name for member in self._cluster.members]),
            ),
            errors={member.name: member.errors for member in self._cluster.members},
        )

    def _make_clients(self) -> list[Client]:
        rng = Random(self._options.seed)
        return [
            Client(f"{member.name[0]}{number}", member, self._history, Random(rng.getrandbits(64)))
            for member in self._cluster.members
            for number in (1, 2)
        ]

    async def _inject_faults(self) -> None:
        options = self._options
        steps: Iterator[Step]
        if options.kills:
            steps = plan.kills(self._setting, options.kills, everyone=options.kill_all)
            await self._injector.run(steps)
            return
        steps = plan.steps(self._setting, options.seed)
        if options.steps:
            await self._injector.run(islice(steps, options.steps))
            return
        loop = asyncio.get_running_loop()
        timer = loop.call_later(options.seconds, self._injector.stop.set)
        try:
            await self._injector.run(steps)
        finally:
            timer.cancel()

    async def _sample(self) -> None:
        while not self._stop.is_set():
            await self._cluster.update()
            now = self._history.now()
            for number in range(len(self._cluster.members)):
                self._samples.append(_make_sample(now, number, self._cluster))
            with suppress(TimeoutError):
                async with asyncio.timeout(SAMPLE_SECONDS):
                    await self._stop.wait()

    async def _recover(self) -> bool:
        """Wait until the cluster is healthy; return whether it is."""
        self._log("recovering")
        for member in self._cluster.members:
            await member.resume()
            await member.start()
        try:
            await self._cluster.wait_until(
                self._cluster.is_healthy, RECOVERY_SECONDS, "a healthy cluster"
            )
        except Unavailable as error:
            self._log(str(error))
            return False
        return True


@contextmanager
def _stop_on_interrupt(stop: asyncio.Event) -> Iterator[None]:
    """Let the first Ctrl-C set `stop`. The second one ends the program."""
    loop = asyncio.get_running_loop()

    def on_interrupt() -> None:
        stop.set()
        loop.remove_signal_handler(signal.SIGINT)

    loop.add_signal_handler(signal.SIGINT, on_interrupt)
    try:
        yield
    finally:
        loop.remove_signal_handler(signal.SIGINT)


def expected_stops(occurrences: Iterable[Occurrence]) -> list[ExpectedStop]:
    """Return the times in which members may stop, as their storage was full or deleted."""
    return [
        ExpectedStop(
            occurrence.fault.member,
            occurrence.started,
            inf if occurrence.recovered is None else occurrence.recovered + SAMPLE_DELAY,
        )
        for occurrence in occurrences
        if occurrence.fault.kind in {FaultKind.QUOTA, FaultKind.CLEAR} and not occurrence.skipped
    ]


def queue_losses(occurrences: Iterable[Occurrence], names: Sequence[str]) -> list[QueueLoss]:
    """Return the times in which windows may have lost queued changes.

    A killed browser loses the last changes of local storage, which has the queue.
    """
    reach = {FaultKind.KILL: UNSAVED_SECONDS, FaultKind.CLEAR: inf, FaultKind.QUOTA: 0.0}
    return [
        QueueLoss(
            names[occurrence.fault.member],
            occurrence.started - reach[occurrence.fault.kind],
            occurrence.started if occurrence.ended is None else occurrence.ended,
        )
        for occurrence in occurrences
        if occurrence.fault.kind in reach and not occurrence.skipped
    ]


def _make_sample(now: float, number: int, cluster: Cluster) -> Sample:
    status = cluster.statuses.get(number)
    if status is None:
        return Sample(now, number, error=cluster.members[number].ended or None)
    return Sample(
        now,
        number,
        status.role,
        status.node_id,
        status.term,
        status.leader,
        status.recovering,
        status.error,
    )


async def final_states(cluster: Cluster, history: History, seconds: float) -> list[FinalState]:
    """Write and read through each member; return the states.

    :param seconds: how long to wait until the queues are empty, and then until all members have
        applied the same entries
    """
    await _wait_for_queues(cluster, seconds)
    wrote = [await _write(member, history) for member in cluster.members]
    with suppress(Unavailable):
        await cluster.wait_until(cluster.is_equal, seconds, "equal members")
    states = []
    for number, member in enumerate(cluster.members):
        await _read_all(member, history)
        error = cluster.error(number)
        if error and (shown := await member.shown_error()):
            error = f"{error} ({shown})"
        states.append(FinalState(member.name, await _items(member), wrote[number], error))
    return states


async def _wait_for_queues(cluster: Cluster, seconds: float) -> None:
    """A queue repeats a lost batch only after a while, and later writes do not wait for that."""
    end = time.monotonic() + seconds
    for member in cluster.members:
        while time.monotonic() < end:
            with suppress(Unavailable):
                if not await member.waiting():
                    break
            await asyncio.sleep(POLL_SECONDS)


async def _items(member: Member) -> dict[str, str] | None:
    """On a busy machine a healthy member can be too late for one request."""
    for _ in range(READ_ATTEMPTS):
        with suppress(Unavailable):
            return await member.items()
    return None


async def _write(member: Member, history: History) -> bool:
    client = Client(f"last-{member.name[0]}", member, history, Random(0))
    for attempt in range(WRITE_ATTEMPTS):
        answer = await client.operate(Put("last", f"{client.name}.{attempt}"))
        if answer is not None and answer.outcome == "done":
            return True
        await asyncio.sleep(0.5)
    return False


async def _read_all(member: Member, history: History) -> None:
    """Make one linearizable read of all items, and record it as one read per key."""
    keys = sorted({entry.key for entry in history.entries})
    calls = [history.called(f"end-{member.name[0]}", member.name, Get(key)) for key in keys]
    try:
        answer = await member.everything()
    except Unavailable:
        for call in calls:
            history.not_started(call)
        return
    items = json.loads(answer.value or "{}")
    for call, key in zip(calls, keys, strict=True):
        history.answered(call, msgspec.structs.replace(answer, value=items.get(key)))
