"""`make lan`: serves a site to the local network. Caddy adds the HTTPS that browsers require."""

import argparse
import os
import signal
import socket
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

from tools.harness.repository import ROOT
from wraft import cli
from wraft.web._tools.builder import serve


def own_address() -> str:
    """Return this machine's address on its default route. This sends no packet."""
    with socket.socket(type=socket.SOCK_DGRAM) as probe:
        try:
            probe.connect(("192.0.2.1", 9))
        except OSError:
            sys.exit("Cannot detect this machine's address. Pass it: make lan ADDRESS=192.168.1.10")
        return str(probe.getsockname()[0])


def wait_for_pid(pid_file: Path) -> int:
    """Return Caddy's process id, which it may write only after `caddy start` has returned."""
    deadline = time.monotonic() + 30
    while time.monotonic() < deadline:
        with suppress(FileNotFoundError, ValueError):
            return int(pid_file.read_text())
        time.sleep(0.05)
    sys.exit(f"Caddy did not write {pid_file}. Stop it if it is running, and try again.")


def main() -> int:
    """Serve until SIGINT or SIGTERM."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("site")
    parser.add_argument("data", type=Path, help="the folder for the keeper and the certificate")
    parser.add_argument("--address")
    parser.add_argument("--port", type=int, default=8443)
    given = parser.parse_args()
    address, data = given.address or own_address(), str(given.data.resolve())
    try:
        # Caddy would silently share the port with another Caddy.
        with socket.create_server(("", given.port)):
            backend = str(serve.free_port())
    except OSError as error:
        sys.exit(f"{error.strerror}. Choose another port: make lan PORT=9443")
    variables = {"ADDRESS": address, "PORT": str(given.port), "BACKEND_PORT": backend}
    given.data.mkdir(parents=True, exist_ok=True)
    pid_file, log = given.data / "caddy.pid", given.data / "caddy.log"
    pid_file.unlink(missing_ok=True)  # A killed Caddy leaves its file behind.
    config = ROOT / "deploy/caddy/lan.Caddyfile"
    with log.open("w") as output:
        # Unlike `run`, `start` returns once Caddy is listening, and fails if it cannot start.
        if subprocess.call(
            ["caddy", "start", "--adapter", "caddyfile", "--config", config, "--pidfile", pid_file],
            env=os.environ | variables | {"XDG_DATA_HOME": data, "XDG_CONFIG_HOME": data},
            stdout=output,
            stderr=output,
        ):
            sys.exit(f"Caddy did not start:\n{log.read_text()}")
    caddy = wait_for_pid(pid_file)
    try:
        print('Each browser will warn about the certificate: choose "Advanced", and continue.')
        domain = f"{address}:{given.port}"
        return cli.main(
            ["web", "serve", given.site, "--port", backend, "--keep", data, "--domain", domain]
        )
    finally:
        with suppress(ProcessLookupError):  # Ctrl-C reaches Caddy too.
            os.kill(caddy, signal.SIGTERM)


if __name__ == "__main__":
    sys.exit(main())
