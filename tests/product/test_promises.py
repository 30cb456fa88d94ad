"""Whatever people, devices and operators do, nothing saved is lost and no list gets stuck."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tools.harness.repository import ROOT

pytestmark = pytest.mark.timeout(900)

REGRESSIONS = Path(__file__).with_name("regressions.txt")


def simulate(*arguments: str) -> str:
    command = [sys.executable, "-m", "tests.product", "--jobs", "2", *arguments]
    result = subprocess.run(command, cwd=ROOT, check=False, stdout=subprocess.PIPE, text=True)
    print(result.stdout)
    assert result.returncode == 0
    return result.stdout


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


def test_random_plans_break_no_promise() -> None:
    """A sample. `make nightly` runs 200 new plans."""
    simulate(*os.environ.get("PRODUCT_OPTIONS", "--seeds 15").split())


@pytest.mark.parametrize("part", ["targets", pytest.param("stability", marks=pytest.mark.nightly)])
def test_people_do_not_wait_long(part: str) -> None:
    subprocess.run([sys.executable, "-m", "tests.product.latency", part], cwd=ROOT, check=True)


@pytest.mark.nightly
def test_a_kept_list_needs_few_round_trips_and_little_idle_traffic() -> None:
    subprocess.run([sys.executable, "-m", "tests.product.traffic"], cwd=ROOT, check=True)
