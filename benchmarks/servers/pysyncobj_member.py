"""A member of PySyncObj: `python -m benchmarks.servers.pysyncobj_member SETUP`.

Its settings differ from the defaults in these points:

- `appendEntriesUseBatch=False`: otherwise each write waits for the next tick, up to 50 ms.
- A journal, if the setup has a folder for it. PySyncObj maps it into memory and never flushes it.
- Election time-outs as long as those of our members, as this machine is shared.
- No logging: with the first setting, followers warn thousands of times that they drop entries which
  they have applied, and writing that would slow them down.
"""

import logging
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, replicated

from benchmarks.servers import wire
from benchmarks.servers.closed_loop import ClosedLoop, Done, item

ANSWER_SECONDS = 5.0
"""How long to wait for the last answers after a load."""


class KeyValue(SyncObj):  # type: ignore[misc]  # it has no types
    """The same state as `tests.keyvalue`."""

    def __init__(self, address: str, others: list[str], settings: SyncObjConf) -> None:
        super().__init__(address, others, settings)
        self._items: dict[str, str] = {}

    @replicated  # type: ignore[untyped-decorator]  # it has no types
    def put(self, key: str, value: str) -> str | None:
        """Set an item; return its old value."""
        before = self._items.get(key)
        self._items[key] = value
        return before

    @replicated  # type: ignore[untyped-decorator]  # it has no types
    def get(self, key: str) -> str | None:
        """Return an item. Through the log, because PySyncObj has no linearizable reads."""
        return self._items.get(key)


class Member:
    """A member that handles the coordinator's requests."""

    def __init__(self, setup: wire.Setup) -> None:
        self._address = setup.addresses[setup.position]
        settings: dict[str, Any] = {
            "appendEntriesUseBatch": False,
            "raftMinTimeout": 5.0,
            "raftMaxTimeout": 8.0,
            "connectionTimeout": 20.0,
            "connectionRetryTime": 0.1,
        }
        if setup.session:
            settings["password"] = setup.session
        if setup.journal:
            settings["journalFile"] = str(Path(setup.journal) / f"journal-{setup.position}")
        if setup.position == 0:  # becomes the leader, like the first of our members
            settings.update(raftMinTimeout=0.4, raftMaxTimeout=0.5)
        others = [address for address in setup.addresses if address != self._address]
        self._object = KeyValue(self._address, others, SyncObjConf(**settings))

    def status(self) -> wire.Status:
        """Return the member's status."""
        leader = self._object._getLeader()  # noqa: SLF001 - its documentation names this method
        ready = bool(self._object.isReady()) and leader is not None
        leads = ready and leader.address == self._address
        return wire.Status(ready, leads, time.process_time())

    def run_load(self, load: wire.Load) -> wire.LoadResult | wire.Failed:
        """Run a closed loop in PySyncObj's thread."""
        answered = threading.Event()
        results: list[wire.LoadResult | wire.Failed] = []

        def ended(result: wire.LoadResult | wire.Failed) -> None:
            results.append(result)
            answered.set()

        loop = ClosedLoop(load, self._get if load.reads else self._put, ended)
        # PySyncObj calls back in its own thread, so the loop must start there.
        self._object.put("first", "", callback=lambda _result, _reason: loop.start())
        if not answered.wait(load.seconds + ANSWER_SECONDS):
            return loop.result()  # PySyncObj loses single callbacks, mostly those of a follower
        return results[0]

    def _put(self, number: int, done: Done) -> None:
        self._object.put(*item(number), callback=_answer(done))

    def _get(self, number: int, done: Done) -> None:
        self._object.get(item(number)[0], callback=_answer(done))

    def stop(self) -> None:
        """Stop PySyncObj's thread."""
        self._object.destroy_synchronous()


def _answer(done: Done) -> Callable[[str | None, int], None]:
    def answer(_result: str | None, reason: int) -> None:
        failed = reason != FAIL_REASON.SUCCESS
        done(RuntimeError(f"PySyncObj: reason {reason}") if failed else None)

    return answer


def main() -> None:
    """Run the member and handle requests until the coordinator stops it."""
    logging.disable(logging.CRITICAL)
    member = Member(wire.read_setup())
    try:
        while True:
            match wire.next_request():
                case wire.GetStatus():
                    wire.reply(member.status())
                case wire.Load() as load:
                    wire.reply(member.run_load(load))
                case wire.Stop():
                    return
    finally:
        member.stop()


if __name__ == "__main__":
    main()
