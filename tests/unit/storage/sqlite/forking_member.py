"""A member's process that forks a child and ends, for `test_forks.py`. Started with a file.

The child continues until standard input ends, and then ends as a program does, not by `os._exit`.
Further arguments:

- `opened` or `loaded`: the storage's state when the process forks
- `closed` or `killed`: how the process ends
"""

import asyncio
import os
import signal
import sys
import warnings

from wraft.storage.sqlite import SqliteStorage

CLUSTER = "0123456789abcdef"


async def write(storage: SqliteStorage) -> None:
    await storage.load()
    stored: asyncio.Future[Exception | None] = asyncio.get_running_loop().create_future()
    storage.append(b"record", stored.set_result)
    assert await stored is None


def main() -> None:
    path, state, end = sys.argv[1:]
    storage = SqliteStorage(path, cluster_name=CLUSTER)
    if state == "loaded":
        asyncio.run(write(storage))
    # Forking beside the storage's thread is what this tests. Python warns about it.
    warnings.filterwarnings("ignore", "This process .* is multi-threaded")
    if os.fork() == 0:
        if end == "killed":
            os.kill(os.getppid(), signal.SIGKILL)
        sys.stdin.read()
    elif end == "killed":
        signal.pause()
    else:
        asyncio.run(storage.close())


if __name__ == "__main__":
    main()
