"""What an ordinary State costs with default settings, in a cluster of three processes."""

import argparse
import asyncio
import sys
from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from functools import partial
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from time import perf_counter
from timeit import repeat
from typing import Any, Final

from msgspec import Struct
from msgspec.msgpack import encode

from benchmarks.servers import members
from benchmarks.servers.clients import CUSTOM, FREQUENT_DIGESTS, Servers, servers
from benchmarks.servers.system import TIMEOUT, measure
from benchmarks.servers.wire import Load
from benchmarks.shop import Order, Shop, ShopWithoutRollback, order, three_lines
from tools.harness.options import number, whole_number
from wraft.core import Call, RaftError, Refused
from wraft.node import Client

_RATE: Final = 20
_FILL: Final = 2500
_TABLE_READS: Final = 256


class Options(argparse.Namespace):
    """The command line."""

    rows: Sequence[str]
    baseline: Path | None
    orders: int | None
    seconds: float
    rounds: int


class Calls(Struct):
    """What became of a load. A refusal counts as an answer."""

    latencies: list[float] = []
    errors: list[str] = []
    elections: int = 0
    recovery: float = 0.0
    """Seconds from the end of the load until all calls have ended and a new one is answered."""

    def __str__(self) -> str:
        errors = "".join(f", {count} {name}" for name, count in Counter(self.errors).items())
        latencies = self.latencies or [float("nan")]
        return (
            f"{len(self.latencies)} of {len(self.latencies) + len(self.errors)} answered{errors}; "
            f"median {median(latencies) * 1000:,.1f} ms, longest {max(latencies):.2f} s; "
            f"{self.elections} elections"
        )


class RunningShop(Struct):
    """Three `wraft run` processes and a client."""

    cluster: Servers
    client: Client[Shop]

    async def term(self) -> int:
        """Return the highest term."""
        return max([(await self.cluster.status(member)).term for member in range(3)])

    async def load(
        self, command: Callable[[int], Call[Shop, Any]], rate: int, until: Awaitable[object]
    ) -> Calls:
        """Start `rate` calls per second, whether or not the earlier ones have been answered."""
        calls, term = Calls(), await self.term()

        async def call(position: int) -> None:
            sent = perf_counter()
            try:
                with suppress(Refused):
                    await self.client.propose(command(position))
                calls.latencies.append(perf_counter() - sent)
            except RaftError as error:
                calls.errors.append(type(error).__name__)

        ended, started, count = asyncio.ensure_future(until), perf_counter(), 0
        async with asyncio.TaskGroup() as group:
            while not ended.done():
                count += 1
                group.create_task(call(count))
                await asyncio.sleep(started + count / rate - perf_counter())
            stopped = perf_counter()
        await ended
        async with asyncio.timeout(TIMEOUT):
            while not calls.recovery:
                with suppress(RaftError):
                    await self.client.propose(order(0))
                    calls.recovery = perf_counter() - stopped
        calls.elections = await self.term() - term
        return calls


async def fill_shop(client: Client[Shop], orders: int) -> None:
    """Add this many orders."""
    for filled in range(0, orders, _FILL):
        await client.propose(Shop.fill(min(_FILL, orders - filled)))


@asynccontextmanager
async def _shop(
    orders: int, state: type[Shop] = Shop, module: str = "wraft"
) -> AsyncIterator[RunningShop]:
    with TemporaryDirectory(prefix="wraft-bench-") as data:
        async with (
            servers(CUSTOM, Path(data), patient=False, custom=state, module=module) as cluster,
            cluster.client(state, await cluster.leader() or 0) as client,
        ):
            await fill_shop(client, orders)
            yield RunningShop(cluster, client)


async def refusals(options: Options) -> None:
    """Refuse one write per second, with and without rollback."""
    orders, medians = options.orders or 50_000, []
    for state, name in (
        (Shop, f"{orders:,} orders, {_RATE} writes per second, one of them refused"),
        (ShopWithoutRollback, "the same with `rollback = False`"),
    ):
        async with _shop(orders, state) as shop:
            command = partial(order, refuse_every=_RATE)
            calls = await shop.load(command, _RATE, asyncio.sleep(options.seconds))
        medians.append(median(calls.latencies))
        _print_row(name, str(calls))
    _print_row("the ratio of these medians", f"{medians[0] / medians[1]:.1f}")


async def snapshot(options: Options) -> None:
    """Write while each member takes a snapshot, and until they have compared their digests."""
    orders = options.orders or 125_000
    state = Shop({key: Order(key, three_lines(key)) for key in range(orders)})
    encoding = median(repeat(partial(encode, state), number=1, repeat=5))
    del state  # Collecting its objects would pause the client.

    async with _shop(orders, module=FREQUENT_DIGESTS) as shop:
        calls = await shop.load(order, _RATE, shop.cluster.snapshots_and_digests())
    _print_row(f"{4 * orders:,} Structs, through a snapshot and a digest round", str(calls))
    _print_row(
        f"the longest wait, relative to encoding them ({encoding:.2f} s)",
        f"{max(calls.latencies) / encoding:.1f}",
    )


async def nested(options: Options) -> None:
    """Keep 256 orders in flight at the leader, taking turns with the baseline."""
    pythons = [sys.executable]
    if options.baseline:
        pythons.append(str(options.baseline.absolute() / ".venv/bin/python"))
    load = Load(outstanding=256, seconds=options.seconds / options.rounds, orders=True)

    async def rate_of(cluster: members.Members) -> float:
        result, _ = await measure(cluster, load)
        return result.answers / result.wall

    async with AsyncExitStack() as stack:
        clusters = [
            await stack.enter_async_context(members.wraft(None, python)) for python in pythons
        ]
        rounds = [[await rate_of(cluster) for cluster in clusters] for _ in range(options.rounds)]
    rate = median(rates[0] for rates in rounds)
    _print_row("three Structs in, a Struct out, 256 in flight", f"{rate:,.0f} per second")
    if options.baseline:
        _print_row("relative to the baseline", _spread([ours / base for ours, base in rounds]))


async def table(options: Options) -> None:
    """Read one price from a large table of the module, and from a small one."""

    async def seconds(command: Call[Shop, int]) -> float:
        started = perf_counter()
        for _ in range(4):
            await asyncio.gather(*(shop.client.propose(command) for _ in range(_TABLE_READS)))
        return perf_counter() - started

    large, small = Shop.price_in_large_table(7), Shop.price_in_small_table(7)
    async with _shop(0) as shop:
        ratios = [await seconds(large) / await seconds(small) for _ in range(options.rounds)]
    _print_row("the time to read from a table of 20,000 dicts, relative to 20", _spread(ratios))


async def overload(options: Options) -> None:
    """Send more slow commands than the members can apply."""

    def block(seconds: float, _position: int) -> Call[Shop, None]:
        return Shop.block(seconds / 3)  # A member runs it on each copy of the State.

    for seconds in 0.03, 0.5:
        async with _shop(0) as shop:
            calls = await shop.load(partial(block, seconds), 100, asyncio.sleep(options.seconds))
        _print_row(
            f"100 commands per second that cost a member {seconds} s each",
            f"{calls}; recovers in {calls.recovery:.1f} s",
        )


ROWS: Final = {row.__name__: row for row in (refusals, snapshot, nested, table, overload)}


def _spread(ratios: Sequence[float]) -> str:
    return f"{median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})"


def _print_row(name: str, result: str) -> None:
    print(f"| {name} | {result} |", flush=True)


def main(arguments: Sequence[str]) -> None:
    """Print the table of `docs/explanation/performance.md`."""
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--rows", nargs="+", choices=ROWS, default=[*ROWS])
    add("--baseline", type=Path, metavar="CHECKOUT", help="compare `nested` with its .venv")
    add("--orders", type=whole_number(1), help="the State's size; 480,000 nearly fill the quota")
    add("--seconds", type=number(0.1), default=20.0, help="length of each load (%(default)s)")
    add("--rounds", type=whole_number(1), default=15, help="for each ratio (%(default)s)")
    options = parser.parse_args(arguments, Options())
    print("| load | result |\n|---|---|")
    for row in options.rows:
        asyncio.run(ROWS[row](options))


if __name__ == "__main__":
    main(sys.argv[1:])
