"""The workflows run commands that exist."""

import re

from tests.unit.test_documents import ROOT, TARGETS

WORKFLOWS = [path.read_text() for path in ROOT.glob(".github/workflows/*.yml")]


def test_the_workflows_use_targets_of_make() -> None:
    text = "\n".join(WORKFLOWS)
    (targets,) = re.findall(r"target: \[(.*)\]", text)
    named = {*targets.split(", "), *re.findall(r"run: make ([\w-]+)", text)}
    assert {"test", "test-full", "dist"} <= named <= TARGETS


def test_the_actions_of_others_are_pinned_by_hash() -> None:
    """Who owns an action can move its tag, and would then publish our packages."""
    text = "\n".join(path.read_text() for path in ROOT.glob(".github/**/*.yml"))
    foreign = [action for action in re.findall(r"uses: (\S+)", text) if action[0] != "."]
    assert foreign
    assert [action for action in foreign if not re.search("@[0-9a-f]{40}$", action)] == []
