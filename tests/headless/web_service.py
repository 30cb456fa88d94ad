"""A WSGI application with two blocking clients."""

import asyncio
import os

from flask import Flask

from tests.headless.counter import Counter
from wraft.coordination import BlockingCluster, Coordination
from wraft.node import Client

app = Flask(__name__)
counter = Client(Counter, *os.environ["COUNTER"].split(), timeout=60).blocking()
keys = BlockingCluster(Client(Coordination, *os.environ["KEYS"].split(), timeout=60), ttl=60)

if os.environ["USED_AT_IMPORT"]:
    counter.read(Counter.value)
    with keys.lock("import"):
        pass


@app.get("/")
def count() -> list[int]:
    counts = [counter.propose(Counter.add())]
    with keys.lock("count"):
        counts.append(int(keys.get("count") or 0) + 1)
        keys.put("count", str(counts[-1]))
    assert next(counter.watch(Counter.value)) >= counts[0]
    # Django refuses to use its database in a thread that has an event loop.
    assert asyncio._get_running_loop() is None
    return counts
