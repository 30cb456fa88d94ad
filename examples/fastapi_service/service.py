"""A FastAPI service whose workers share a setting and elect one to run a background job.

The workers are clients of the cluster, not members: the server starts and stops workers at any
time, whereas members vote and should therefore be long-lived.
"""

import asyncio
import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from datetime import UTC, datetime
from typing import TypedDict

from fastapi import FastAPI, Request

from wraft.coordination import Cluster, Coordination, Holds, Lock, Mirror, Put
from wraft.core import RaftError
from wraft.node import Client


class Shared(TypedDict):
    """The contents of `request.state`."""

    cluster: Cluster
    settings: Mirror


@asynccontextmanager
async def lifespan(_app: FastAPI) -> AsyncIterator[Shared]:
    """Stay connected to the cluster for the lifetime of this worker."""
    async with (
        Client(Coordination, os.environ["CLUSTER"], os.environ["WRAFT_TOKEN"]) as client,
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
        with suppress(RaftError):  # Without a majority, continue without recording the run.
            # The fencing token stops a worker that lost the lock from overwriting a newer time.
            await cluster.transaction(Holds(lock.name, lock.token), Put("clean-up/at", now))
        await asyncio.sleep(60)


app = FastAPI(lifespan=lifespan)


@app.get("/")
async def greet(request: Request) -> dict[str, str | int]:
    """Read the setting from this worker's in-memory mirror, without a network request."""
    greeting = request.state.settings.get("settings/greeting", "Hello")
    return {"greeting": greeting, "worker": os.getpid()}


@app.put("/greeting")
async def change_greeting(request: Request, text: str) -> None:
    """Change the setting for all workers, on all machines."""
    await request.state.cluster.put("settings/greeting", text)


@app.get("/clean-up")
async def show_job(request: Request) -> dict[str, str | list[str] | None]:
    """Report which worker runs the job, and when it last ran."""
    cluster: Cluster = request.state.cluster
    holders = await cluster.holders("clean-up")
    return {"workers": [holder.owner for holder in holders], "at": await cluster.get("clean-up/at")}
