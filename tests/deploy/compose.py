"""Runs the services of `compose.yaml` as processes, for tests that need no container engine."""

from __future__ import annotations

import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import yaml

from tests.deploy.files import DEPLOY, adapted
from tests.deploy.web_servers import Setup, local_https, require_caddy, wait_until_listening
from tools.harness.processes import kill_tree

FOLDER = DEPLOY / "containers"


def read_services(variables: Mapping[str, str]) -> dict[str, Any]:
    """Return the services, with the values of `.env`."""

    def value(match: re.Match[str]) -> str:
        return variables[match[1]] if match[2] == "?" else variables.get(match[1], "")

    text = re.sub(r"\$\{(\w+):([?-])\}", value, (FOLDER / "compose.yaml").read_text())
    return dict(yaml.safe_load(text)["services"])


@contextmanager
def compose_up(
    folder: Path, variables: Mapping[str, str], setup: Setup
) -> Iterator[dict[str, subprocess.Popen[bytes]]]:
    """Run the services during the block. Only their ports, folders and certificate differ.

    :param folder: stands for that of `compose.yaml`; gets the volumes, and each service's log
    """
    require_caddy()
    changes = {
        **local_https("{$DOMAIN}", setup.certificate, setup.port),
        "8765": str(setup.introducer_port),
        "/srv/wraft": str(setup.site),
    }
    (folder / "Caddyfile").write_text(adapted("caddy/Caddyfile", changes))
    ports = {"wraft": setup.introducer_port, "caddy": setup.port}
    path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    processes = {}
    with ExitStack() as stack:
        for name, service in read_services(variables).items():
            assert service["network_mode"] == "host"
            words = changes | {"/etc/caddy/Caddyfile": str(folder / "Caddyfile")}
            for volume in service["volumes"]:
                source, target, *_ = volume.split(":")
                words[target] = str(folder / source)
            processes[name] = subprocess.Popen(
                [words.get(word, word) for word in shlex.split(service["command"])],
                env={"HOME": str(folder), "PATH": path, **service.get("environment", {})},
                stderr=stack.enter_context((folder / f"{name}.log").open("w")),
                start_new_session=True,
            )
            stack.callback(kill_tree, processes[name])
        for name, process in processes.items():
            wait_until_listening(process, name, ports[name])
        yield processes
