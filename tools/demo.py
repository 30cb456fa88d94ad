"""Serves a site, an introducer and a keeper on this machine, for a cluster of browser windows."""

from __future__ import annotations

import argparse
import asyncio
import os
import signal
import sys
from pathlib import Path

from wraft.introducer import KeeperError
from wraft.web.builder.serve import SiteServer
from wraft.web.development.local_cluster import HOST, serve_cluster


def main() -> int:
    """Serve until Ctrl-C; return the exit status."""
    options = _parser().parse_args()
    try:
        return asyncio.run(_demo(options.site, options.port, options.keep))
    except (FileNotFoundError, KeeperError) as error:
        print(f"demo: {error}", file=sys.stderr)
    except OSError as error:
        print(f"demo: cannot listen: {error.strerror or error}. Try PORT=...", file=sys.stderr)
    return 1


async def _demo(site: Path, port: int, keep: str) -> int:
    stop = asyncio.Event()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        asyncio.get_running_loop().add_signal_handler(number, stop.set)
    files: dict[str, bytes] = {}

    def make_server(port: int) -> SiteServer:
        return SiteServer(site, HOST, port, extra=files)

    async with serve_cluster(make_server, port, files, keep=keep) as cluster:
        if cluster.port != port:
            print(
                f"\nPort {port} is in use, so this demo uses port {cluster.port}. It does not see "
                "the data that a demo on another port has stored."
            )
        _print_help(_apps(site), cluster.hosts)
        await stop.wait()
        print("\nStopping.", flush=True)
    print("The demo has ended. Its data is still stored in the browser.", flush=True)
    return 0


def _apps(site: Path) -> list[str]:
    """Return the apps of the site, the simplest one first."""
    names = (path.parent.name for path in site.glob("*/index.html"))
    return sorted(names, key=lambda app: (app != "todo", app))


def _print_help(apps: list[str], hosts: list[str]) -> None:
    first, *others = apps
    print(
        f"\nOpen this link in a browser:\n\n    http://{hosts[0]}/{first}/\n"
        "\n 1. Write something there. Press Invite, and choose where the list is stored."
        "\n 2. Under More windows in this browser, open both links. Place all three side by side."
        "\n 3. Change something in any window. Close or reload one. Close all, and open only one."
    )
    if others:
        print("\nOther pages:\n", *(f"    http://{hosts[0]}/{app}/" for app in others), sep="\n")
    print("\nOnly this machine can open these links. Ctrl-C ends the demo.", flush=True)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "--site",
        type=Path,
        default=Path("build/site"),
        help="site built by `wraft web build` (default: %(default)s)",
    )
    parser.add_argument(
        "--port",
        type=int,
        default=os.environ.get("PORT") or "8000",
        help="port of the site (default: the environment variable PORT, or 8000)",
    )
    parser.add_argument("--keep", default="", metavar="DIR", help="the folder of a keeper")
    return parser


if __name__ == "__main__":
    sys.exit(main())
