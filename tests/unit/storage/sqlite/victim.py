"""The member process that `test_crashes.py` kills. Started with a file and a number.

It keeps that many records outstanding. Each line on standard input, `WHEN COUNT`, starts a
run of the member in a forked process, and says how it dies:

- `statement`: before SQL statement number COUNT
- `inside`: after COUNT steps of SQLite's virtual machine
- `before`, `after`: before or after commit number COUNT
- `byte`: when a write would make a file longer than COUNT bytes
- `any`: the test kills it
- `never`

A run prints `run PROCESS`, `found LAST` (the last record it loaded), `ack NUMBER` for each
acknowledged record, and `over STATUS`. Record numbers continue from run to run.
"""

import asyncio
import os
import resource
import signal
import sys
from collections.abc import Callable, Sequence

from wraft.core import Journal
from wraft.storage.sqlite import SqliteStorage
from wraft.storage.sqlite import _database as database
from wraft.storage.sqlite import _journal as journal

CLUSTER = "0123456789abcdef"
CHECKPOINT_EVERY = 23
RECORDS = 400
WRITE_FAILED = 4
"""The exit status of a run in which a write failed: none should."""


def record(number: int) -> bytes:
    return f"{number} ".encode() * (1 + number % 40)


def checkpoint(number: int) -> bytes:
    """The checkpoint for all records up to `number`. It has several parts."""
    return f"{number} ".encode() * 4000


def check(found: Journal) -> int:
    """Check the contents of a journal. Return the number of its last record."""
    covers = 0
    if found.checkpoint is not None:
        covers = int(found.checkpoint.partition(b" ")[0])
        assert found.checkpoint == checkpoint(covers)
    for number, content in enumerate(found.records, covers + 1):
        assert content == record(number)
    return covers + len(found.records)


def say(*words: object) -> None:
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def dying_at(count: int) -> Callable[..., None]:
    """A function that kills this process in its call number `count`."""
    left = count

    def step(*_: object) -> None:
        nonlocal left
        left -= 1
        if left <= 0:
            os.kill(os.getpid(), signal.SIGKILL)

    return step


def prepare_death(storage: SqliteStorage, when: str, count: int) -> None:
    assert storage._writer is not None
    database = storage._writer._database
    write, step = database.write, dying_at(count)

    def dying_write(checkpoint: bytes | None, records: Sequence[bytes]) -> None:
        if when == "before":
            step()
        write(checkpoint, records)
        if when == "after":
            step()

    match when:
        case "statement":
            database._connection.set_trace_callback(step)
        case "inside":
            database._connection.set_progress_handler(step, 1)
        case "before" | "after":
            database.write = dying_write  # type: ignore[method-assign]
        case "byte":
            resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
            signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
            resource.setrlimit(resource.RLIMIT_FSIZE, (count, resource.RLIM_INFINITY))


async def run(path: str, outstanding: int, when: str, count: int) -> None:
    storage = SqliteStorage(path, cluster_name=CLUSTER)
    last = check(await storage.load())
    say("found", last)
    complete = asyncio.Event()
    number = acknowledged = last

    def put_next() -> None:
        nonlocal number
        number += 1
        storage.append(record(number), done)
        if number % (2 * CHECKPOINT_EVERY) == 1:  # Every other checkpoint is staged, if in time.
            content = checkpoint(number - 1 + CHECKPOINT_EVERY)
            storage.stage_checkpoint(content[:-100], require_success)
        if number % CHECKPOINT_EVERY == 0:
            storage.checkpoint(checkpoint(number), require_success)

    def require_success(error: Exception | None) -> None:
        if error is not None:
            os._exit(WRITE_FAILED)

    def done(error: Exception | None) -> None:
        nonlocal acknowledged
        require_success(error)
        acknowledged += 1
        say("ack", acknowledged)
        if number < last + RECORDS:
            put_next()
        elif acknowledged == last + RECORDS:
            complete.set()

    # The death counts from after the first commit.
    storage.append(record(number := number + 1), done)
    while acknowledged == last:  # noqa: ASYNC110 - `done` sets no event
        await asyncio.sleep(0)
    prepare_death(storage, when, count)
    for _ in range(outstanding):
        put_next()
    await complete.wait()
    if when == "any":
        signal.pause()
    await storage.close()


def main() -> None:
    path, outstanding = sys.argv[1:]
    journal.PART = 2000
    database.LONG_WAL = 12 * 4096
    for line in sys.stdin:
        when, count = line.split()
        child = os.fork()
        if child == 0:
            asyncio.run(run(path, int(outstanding), when, int(count)))
            os._exit(0)
        say("run", child)
        _, status = os.waitpid(child, 0)
        say("over", os.waitstatus_to_exitcode(status))


if __name__ == "__main__":
    main()
