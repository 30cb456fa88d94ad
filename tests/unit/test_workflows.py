"""The workflows run commands that exist, within a time limit, and publish only tested code."""

import re

import yaml

from tests.documents import TARGETS
from tools.harness.repository import ROOT

WORKFLOWS = {path.stem: path.read_text() for path in ROOT.glob(".github/workflows/*.yml")}
JOBS = {name: yaml.safe_load(text)["jobs"] for name, text in WORKFLOWS.items()}


def test_the_workflows_run_every_tier() -> None:
    on_each_change = JOBS["tests"]["test"]["strategy"]["matrix"]["target"]
    assert on_each_change == re.findall(r"\nmake (\S+)", (ROOT / ".ci/run").read_text())
    others = re.findall(r"(?:run: make|target:) ([\w-]+)", "\n".join(WORKFLOWS.values()))
    assert {"nightly", "dist", "test-containers"} <= {*on_each_change, *others} <= TARGETS


def test_every_job_has_a_time_limit() -> None:
    for jobs in JOBS.values():
        for name, job in jobs.items():
            assert "timeout-minutes" in job or "uses" in job, name


def test_publishing_waits_for_the_tests() -> None:
    jobs = JOBS["publish"]
    awaited = [jobs[name].get("uses") for name in jobs["index"]["needs"]]
    assert "./.github/workflows/tests.yml" in awaited


def test_the_actions_of_others_are_pinned_by_hash() -> None:
    """Who owns an action can move its tag, and would then publish our packages."""
    text = "\n".join(path.read_text() for path in ROOT.glob(".github/**/*.yml"))
    foreign = [action for action in re.findall(r"uses: (\S+)", text) if action[0] != "."]
    assert foreign
    assert [action for action in foreign if not re.search("@[0-9a-f]{40}$", action)] == []
