"""Counts the Python calls and bytecodes of one write: `python -m benchmarks.work`.

Three members run in memory on a virtual clock, so the counts are the same in every run of one
version of Python. They cover all three members, but not the event loop, the storage or the network.
As in a page, the leader is thrifty, and each member has observers. One write starts every
millisecond, and the heartbeats and batches of that time are included. Each write takes three
Structs and returns one, and one in 20 is refused.
"""

import argparse
import asyncio
import sys
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from types import FrameType
from typing import Any, Final

import wraft.core.memory
from benchmarks.cluster import three_members
from benchmarks.shop import order
from wraft.core import Config, Refused

CONFIG: Final = Config(thrifty_delay=0.025)
INTERVAL: Final = 0.001
WRITES: Final = 200

_NOT_COUNTED: Final = (
    wraft.core.memory.__file__,
    str(Path(asyncio.__file__).parent),
    str(Path(__file__).parent),
)


class Work:
    """The calls and bytecodes of each function in `WRITES` writes."""

    def __init__(self) -> None:
        self.calls: Counter[str] = Counter()
        self.bytecodes: Counter[str] = Counter()

    def trace(self, frame: FrameType, _event: str, _argument: object) -> Any:
        """Count a call. This is a function for `sys.settrace`."""
        if frame.f_code.co_filename.startswith(_NOT_COUNTED):
            return None
        name, bytecodes = frame.f_code.co_qualname, self.bytecodes
        self.calls[name] += 1
        frame.f_trace_lines, frame.f_trace_opcodes = False, True

        def count_bytecode(_frame: FrameType, event: str, _argument: object) -> None:
            bytecodes[name] += event == "opcode"

        return count_bytecode

    def per_write(self) -> tuple[int, int]:
        """Return the calls and the bytecodes of one write."""
        return round(self.calls.total() / WRITES), round(self.bytecodes.total() / WRITES)


class _VirtualLoop(asyncio.SelectorEventLoop):
    """Its clock jumps to the next timer instead of waiting for it."""

    def __init__(self) -> None:
        super().__init__()
        self._now = 0.0
        self._selector.select = self._skip  # type: ignore[attr-defined]

    def time(self) -> float:
        return self._now

    def _skip(self, seconds: float) -> list[Any]:
        self._now += seconds + 1e-6
        return []


def count(*, at_leader: bool) -> Work:
    """Count the work for single writes at the leader, or at a follower."""
    with asyncio.Runner(loop_factory=_VirtualLoop) as runner:
        return runner.run(_count(0 if at_leader else 1))


async def _count(proposer: int) -> Work:
    work, before = Work(), sys.gettrace()
    async with three_members(CONFIG, asyncio.get_running_loop().time) as members:
        for member in members:
            member.observe_state(lambda: None)
            member.observe_status(lambda _: None)
        try:
            for number in range(-100, WRITES):
                if not number:
                    sys.settrace(work.trace)
                try:  # noqa: SIM105 - the calls of `suppress` would be counted
                    await members[proposer].propose(order(number, refuse_every=20))
                except Refused:
                    pass
                await asyncio.sleep(INTERVAL)
        finally:
            sys.settrace(before)
    return work


def main(arguments: Sequence[str]) -> None:
    """Count and print."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--functions", action="store_true", help="show each function's share")
    options = parser.parse_args(arguments)
    print(f"{'one write':48}{'calls':>8}{'bytecodes':>11}")
    for name, at_leader in ("at the leader", True), ("at a follower", False):
        work = count(at_leader=at_leader)
        calls, bytecodes = work.per_write()
        print(f"{name:48}{calls:8,}{bytecodes:11,}")
        if options.functions:
            for function, total in work.bytecodes.most_common():
                if total >= WRITES:
                    share = f"{work.calls[function] / WRITES:8.1f}{total / WRITES:11,.0f}"
                    print(f"  {function[:46]:46}{share}")


if __name__ == "__main__":
    main(sys.argv[1:])
