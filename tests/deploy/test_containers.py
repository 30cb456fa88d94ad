"""The container files name what exists. No test can build the image: that needs a registry."""

from __future__ import annotations

import re
import shlex

import yaml

from tests.deploy.files import DEPLOY
from tools.harness.repository import ROOT
from wraft.introducer.cli import parse
from wraft.node.cli.run import run

FOLDER = DEPLOY / "containers"


def test_the_image_is_made_of_folders_that_exist() -> None:
    text = (FOLDER / "Containerfile").read_text()
    copied = dict(re.findall(r"^COPY (\S+) (\S+)$", text, re.MULTILINE))
    assert copied
    assert all(target == f"/src/{source}" for source, target in copied.items())
    assert all((ROOT / source).exists() for source in copied)


def test_the_services_run_commands_that_exist() -> None:
    services = yaml.safe_load((FOLDER / "compose.yaml").read_text())["services"]
    program, name, *arguments = shlex.split(services["introducer"]["command"])
    assert (program, name, parse(arguments).port) == ("wraft", "introducer", 8765)
    keeping = parse(arguments).settings.keeping
    assert keeping is not None
    assert keeping.hosts, "it would not start"
    assert services["introducer"]["volumes"] == [f"keeper:{keeping.location}"]
    program, name, *arguments = shlex.split(services["member"]["command"])
    assert (program, name) == ("wraft", "run")
    options = run.parser().parse_args(arguments)
    assert options.introducer == ["ws://127.0.0.1:8765/v1"]
    for service, port in (("introducer", 8765), ("member", options.metrics_address[1])):
        assert f"http://127.0.0.1:{port}/healthz" in services[service]["healthcheck"]["test"][-1]
