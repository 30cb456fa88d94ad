"""Serves the site of the bench app with an introducer and a keeper, and the pages of the limit.

Each window has its own host name, so that it shares neither its storage nor its process.
"""

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from benchmarks.browser.loads import KEEPER, SETUPS, Setup
from tools.harness.introducer import IntroducerProcess
from tools.harness.site import member_hosts, serve_folder
from wraft.web._shell.page.settings import site_json

PAGES = Path(__file__).parent / "pages"


class Served(NamedTuple):
    """The addresses of the pages, one for each window."""

    bench: dict[Setup, tuple[str, ...]]
    limit: tuple[str, ...]


@contextmanager
def serve(site: Path) -> Iterator[Served]:
    """Serve a built site with the bench app, and the limit, during the block."""
    with TemporaryDirectory(prefix="wraft-keeper-") as copies, ExitStack() as stack:
        server = IntroducerProcess()
        stack.callback(server.kill)
        server.start("--keep", copies)

        def addresses(folder: Path, path: str, files: dict[str, bytes]) -> tuple[str, ...]:
            port = stack.enter_context(serve_folder(folder, files))
            return tuple(f"http://at{port}-{host}{path}" for host in member_hosts(port))

        bench = {}
        for setup in SETUPS:
            keepers = [server.page_keeper_url] if setup == KEEPER else []
            settings = site_json(server.page_url, [], keepers=keepers, kind=setup.kind)
            bench[setup] = addresses(site, "/bench/", {"/site.json": settings.encode()})
        yield Served(bench, addresses(PAGES, "/", {}))
