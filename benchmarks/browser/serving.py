"""Serves the site of the bench app with an introducer, and the pages of the limit.

The limit has the same hosts but another port, so its pages are other origins, with other storage.
"""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import NamedTuple

from tools.harness.introducer import introducer_url
from tools.harness.site import HOST, member_hosts, serve_folder
from wraft import introducer
from wraft.web._shell.page.settings import site_json

PAGES = Path(__file__).parent / "pages"


class Served(NamedTuple):
    """The addresses of the pages, one for each window."""

    bench: tuple[str, ...]
    limit: tuple[str, ...]


@asynccontextmanager
async def serve(site: Path) -> AsyncIterator[Served]:
    """Serve a built site with the bench app, and the limit, during the block."""
    files: dict[str, bytes] = {}
    async with introducer.serve(HOST, 0) as signalling:
        with serve_folder(site, files) as bench, serve_folder(PAGES) as limit:
            hosts = member_hosts(bench)
            url = introducer_url(signalling.port)
            files["/site.json"] = site_json(url, hosts, len(hosts)).encode()
            yield Served(
                tuple(f"http://{host}/bench/" for host in hosts),
                tuple(f"http://{host}/" for host in member_hosts(limit)),
            )
