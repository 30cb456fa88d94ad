"""A FastAPI service whose workers share a setting, and of which only one runs a background job.

The workers are clients of the cluster, not members: the server ends and starts workers as it likes,
but members vote, so they should stay.
"""

import asyncio
import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from datetime import UTC, datetime
from typing import TypedDict

from fastapi import FastAPI, Request

from wraft.coordination import Cluster, Holds, Lock, Mirror, Put
from wraft.core import RaftError
from wraft.node import Client


class Shared(TypedDict):
    """What requests find in `request.state`."""

    cluster: Cluster
    settings: Mirror


@asynccontextmanager
async def lifespan(_app: FastAPI) -> AsyncIterator[Shared]:
    """Connect this worker while it runs."""
    async with (
        Client(os.environ["CLUSTER"], os.environ["WRAFT_TOKEN"]) as client,
        Cluster(client).mirror("settings/") as settings,
        asyncio.TaskGroup() as tasks,
    ):
        cluster = Cluster(client)
        job = tasks.create_task(cluster.lead("clean-up", lambda lock: clean_up(cluster, lock)))
        yield {"cluster": cluster, "settings": settings}
        job.cancel()


async def clean_up(cluster: Cluster, lock: Lock) -> None:
    """Run in one worker at a time. If it dies, another one takes over after 10 seconds."""
    while True:
        # Your work goes here.
        now = datetime.now(UTC).isoformat(timespec="seconds")
        with suppress(RaftError):  # Without a majority, go on and do not record it.
            # A worker that was paused has an old fencing token, so it overwrites no newer time.
            await cluster.transaction(Holds(lock.name, lock.token), Put("clean-up/at", now))
        await asyncio.sleep(60)


app = FastAPI(lifespan=lifespan)


@app.get("/")
async def greet(request: Request) -> dict[str, str | int]:
    """Use the setting. Each worker has a copy in its memory, so this does not wait."""
    greeting = request.state.settings.get("settings/greeting", "Hello")
    return {"greeting": greeting, "worker": os.getpid()}


@app.put("/greeting")
async def change_greeting(request: Request, text: str) -> None:
    """Change the setting for all workers, on all machines."""
    await request.state.cluster.put("settings/greeting", text)


@app.get("/clean-up")
async def show_job(request: Request) -> dict[str, str | list[str] | None]:
    """Tell which worker runs the job, and when it last did."""
    cluster: Cluster = request.state.cluster
    holders = await cluster.holders("clean-up")
    return {"workers": [holder.owner for holder in holders], "at": await cluster.get("clean-up/at")}
