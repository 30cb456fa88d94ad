"""Serves the status pages at an address of their own, which can be private."""

import asyncio
import http
from functools import partial
from typing import Final

from wraft.introducer.monitoring.status_pages import Page, StatusPages

_TIMEOUT: Final = 10.0
"""Seconds for a request and its response."""
_NOT_FOUND: Final = Page("Not found.\n", status=http.HTTPStatus.NOT_FOUND)


class MetricsAddressError(OSError):
    """The introducer cannot listen at the address for the status pages."""

    def __init__(self, error: OSError, host: str, port: int) -> None:
        super().__init__(error.errno, error.strerror)
        self.host = host
        self.port = port


async def serve_pages(pages: StatusPages, host: str, port: int) -> asyncio.Server:
    """Listen at this address.

    :raises MetricsAddressError: that is impossible.
    """
    try:
        return await asyncio.start_server(partial(answer, pages), host, port)
    except OSError as error:
        raise MetricsAddressError(error, host, port) from error


async def answer(
    pages: StatusPages, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
) -> None:
    """Answer the request of one connection, and close it."""
    try:
        async with asyncio.timeout(_TIMEOUT):
            request = await reader.readuntil(b"\r\n\r\n")
            _, path, _ = request.split(b" ", 2)
            page = pages.find(path.partition(b"?")[0].decode("latin-1")) or _NOT_FOUND
            writer.write(_response(page))
            await writer.drain()
    except (OSError, TimeoutError, ValueError, asyncio.IncompleteReadError):
        pass  # a scraper repeats its request
    except asyncio.LimitOverrunError:
        pass  # it is none
    finally:
        writer.close()


def _response(page: Page) -> bytes:
    body = page.body.encode()
    headers = page.headers | {"Content-Length": str(len(body)), "Connection": "close"}
    lines = (
        f"HTTP/1.1 {page.status.value} {page.status.phrase}",
        *(f"{name}: {value}" for name, value in headers.items()),
        "",
        "",
    )
    return "\r\n".join(lines).encode() + body
