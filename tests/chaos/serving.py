"""Serves the app of chaos runs, with an origin for each window."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tools.harness.site import serve_folder
from wraft.web.development.local_cluster import member_hosts
from wraft.web.page.settings import site_json


@contextmanager
def serve(site: Path, introducer: str, windows: int, voters: int) -> Iterator[list[str]]:
    """Serve a built site during the block; yield one origin for each window.

    :param introducer: its address for `site.json`
    """
    files: dict[str, bytes] = {}
    with serve_folder(site, files) as port:
        hosts = member_hosts(port, windows)
        files["/site.json"] = site_json(introducer, hosts, voters).encode()
        yield [f"http://{host}" for host in hosts]
