"""Helpers for code that reports its outcome through a callback."""

import asyncio
from typing import TypeVar

T = TypeVar("T")


def resolve(future: asyncio.Future[T], result: T) -> None:
    """Set a future's result, unless it already has one or was cancelled."""
    if not future.done():
        future.set_result(result)
