"""Whatever people, devices and operators do, nothing saved is lost and no list gets stuck."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.mutants.planting import Checkout, Mutant
from tools.harness.repository import ROOT

pytestmark = pytest.mark.timeout(900)

REGRESSIONS = Path(__file__).with_name("regressions.txt")

BUGS = {
    "nothing saved is lost": ("web/_shell/ui/menu.py", "if self._keep_copy() and", "if"),
    "nothing typed vanishes": (
        "web/_shell/storage/cluster_store.py",
        "return found.items()",
        "return ()",
    ),
    "the page tells the truth": (
        "web/_shell/ui/saving.py",
        '"To share it, keep it open."',
        "_MAY_CLOSE",
    ),
    "no dead end": ("web/_shell/model/copies.py", "self.retire(version.text)", "pass"),
    "no silent fork": ("web/_shell/ui/screen.py", "if status.peers.other_clusters:", "if False:"),
    "private": ("web/_shell/ui/overview.py", "kind_of_file(text),", "Kind.KEPT,"),
    "a copy is complete": (
        "web/_shell/session/presenter.py",
        "self.room.salvage",
        "lambda: type(own := self.node.contents)(self.page.make_state(), own.timeline)",
    ),
    "who is who": (
        "web/_shell/model/identity.py",
        "self._note(continues_as=None if",
        "self._set_own(profile); self._note(continues_as=None if",
    ),
}
"""For each promise, a bug that breaks it: the file, the right code and the wrong code."""

FIRST_SEEDS = {"no silent fork": 220}
"""Where to start searching for a bug so rare that a search from 0 would time out."""


def simulate(*arguments: str) -> str:
    command = [sys.executable, "-m", "tests.product", "--jobs", "2", *arguments]
    result = subprocess.run(command, cwd=ROOT, check=False, stdout=subprocess.PIPE, text=True)
    print(result.stdout)
    assert result.returncode == 0
    return result.stdout


def planted_bug(promise: str) -> Mutant:
    return Mutant(promise, test_random_plans_break_no_promise.__name__, *BUGS[promise])


@pytest.mark.slow
def test_plans_that_once_broke_a_promise_no_longer_do() -> None:
    sections = re.compile(r"^(\w.*)\n((?:[ \d].*\n)*)", re.MULTILINE).findall
    plans = sections(REGRESSIONS.read_text())
    logs = dict(sections(simulate(*(plan for plan, _ in plans))))
    for plan, patterns in plans:
        log, position = logs[plan], 0
        for sign, pattern in (line.split(maxsplit=1) for line in patterns.splitlines()):
            found = re.compile(pattern).search(log, position if sign == "+" else 0)
            assert bool(found) == (sign == "+"), f"{sign} {pattern} fails for '{plan}'"
            position = found.end() if found else position


@pytest.mark.slow
def test_random_plans_break_no_promise() -> None:
    """A sample. `make nightly` runs 1,000 new plans."""
    simulate(*os.environ.get("PRODUCT_OPTIONS", "--seeds 15").split())


@pytest.mark.slow
@pytest.mark.parametrize("part", ["targets", pytest.param("stability", marks=pytest.mark.nightly)])
def test_people_do_not_wait_long(part: str) -> None:
    subprocess.run([sys.executable, "-m", "tests.product.latency", part], cwd=ROOT, check=True)


@pytest.mark.nightly
def test_a_kept_list_needs_few_round_trips_and_little_idle_traffic() -> None:
    subprocess.run([sys.executable, "-m", "tests.product.traffic"], cwd=ROOT, check=True)


@pytest.mark.parametrize("promise", BUGS)
def test_the_bug_for_a_promise_applies_to_the_current_code(promise: str) -> None:
    compile(planted_bug(promise).source(), promise, "exec")


@pytest.mark.nightly
@pytest.mark.parametrize("promise", BUGS)
def test_a_random_plan_finds_a_planted_bug(
    promise: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    # The first failure ends the run.
    monkeypatch.setenv("PRODUCT_OPTIONS", f"--first {FIRST_SEEDS.get(promise, 0)} --seeds 600")
    checkout, bug = Checkout(tmp_path), planted_bug(promise)
    with checkout.planted(bug):
        _, output = checkout.pytest(f"tests/product/test_promises.py::{bug.test}")
    assert f"BROKEN: {promise}" in output
