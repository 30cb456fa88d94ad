"""The web workers of the shop.

They are clients of the cluster, not members: uvicorn starts and stops workers at any time, whereas
members vote and should therefore be long-lived.
"""

import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from fastapi import FastAPI, Request
from fastapi.responses import FileResponse, JSONResponse
from fastapi.sse import EventSourceResponse

from wraft.core import Refused, Unavailable
from wraft.node import Client

from .tickets import Tickets  # noqa: TID252 - the folder can be copied anywhere

client = Client(Tickets, os.environ["WRAFT_SERVER"], os.environ["WRAFT_TOKEN"])


@asynccontextmanager
async def lifespan(_app: FastAPI) -> AsyncIterator[None]:
    """Stay connected to the cluster for the lifetime of this worker."""
    async with client:
        yield


app = FastAPI(lifespan=lifespan)


@app.get("/")
async def page() -> FileResponse:
    """Serve the booking form."""
    return FileResponse(Path(__file__).with_name("index.html"))


@app.put("/orders/{order}")
async def book(order: str, seats: list[int]) -> str:
    """Book seats. The buyer chooses the order's id, so the request is safe to repeat."""
    await client.propose(Tickets.book(order, seats))
    return "Booked."


@app.get("/orders")
async def orders(first: int = 1) -> dict[int, str]:
    """List who has which seat. A real shop would show this only to its staff."""
    return await client.read(Tickets.orders(first))


@app.get("/remaining", response_class=EventSourceResponse)
async def remaining() -> AsyncIterator[int]:
    """Send the number of free seats as server-sent events."""
    async for count in client.watch(Tickets.remaining):
        yield count


@app.exception_handler(Refused)
async def refused(_request: Request, error: Exception) -> JSONResponse:
    """Pass on the State's reason."""
    return JSONResponse(str(error), 409)


@app.exception_handler(Unavailable)
async def unavailable(_request: Request, _error: Exception) -> JSONResponse:
    """Ask for the same request again, because the order may or may not have been booked."""
    return JSONResponse("Not confirmed yet. Please try again.", 503)
