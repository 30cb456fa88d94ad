"""The report of a run: a page with all that one needs to understand and repeat it."""

from __future__ import annotations

import re
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from msgspec.structs import replace

from tests.chaos import report
from tests.chaos.checks import FinalState, Sample, check_run
from tests.chaos.history import Entry
from tests.chaos.injector import Occurrence
from tests.chaos.outcome import Options, Outcome
from tests.chaos.plan import Fault, FaultKind, MemberKind, Setting
from tests.chaos.timeline import draw
from wraft.core.state_machine.keyvalue import Put
from wraft.core.types import Role
from wraft.transport.common.cluster_key import Durability

MEMBERS = (MemberKind.CHROMIUM, MemberKind.FIREFOX, MemberKind.HEADLESS)
NAMES = ("a (chromium)", "b (firefox)", "c (headless)")
OCCURRENCES = [
    Occurrence(1, Fault(FaultKind.FREEZE, 0, 3.0), 2.0, 5.0, 5.1),
    Occurrence(2, Fault(FaultKind.ONE_WAY, 1, 2.0, peer=2), 6.0, 8.0, 8.0),
    Occurrence(3, Fault(FaultKind.INTRODUCER, seconds=2.0), 9.0, 11.0, 11.0),
    Occurrence(4, Fault(FaultKind.CLEAR, 2), 12.0, 12.0, 12.0, True, "b <is> not healthy"),
]
SAMPLES = [
    Sample(0.5 * at, member, Role.LEADER if member == 0 else Role.FOLLOWER, f"id{member}", 1, "id0")
    for at in range(40)
    for member in range(3)
]


def outcome(*entries: Entry) -> Outcome:
    finals = [FinalState(name, {"k": "1"}, True) for name in NAMES]
    return Outcome(
        options=Options(
            seed=42,
            members=MEMBERS,
            durability=Durability.BROWSER,
            seconds=90.0,
            rate=20.0,
            site=Path("site"),
            out=Path("out"),
        ),
        setting=Setting(MEMBERS, Durability.BROWSER),
        names=NAMES,
        versions="Chromium 1",
        revision="abc",
        seconds=20.0,
        faults_ended=15.0,
        entries=list(entries),
        samples=SAMPLES,
        occurrences=OCCURRENCES,
        results=check_run(entries, SAMPLES, finals),
        errors={"a (chromium)": ["<error> & more"]},
    )


FIRST = Entry("a1", "a", Put("k", "1"), 1.0, 2.0, "done")
PASSED = outcome(FIRST)
FAILED = outcome(FIRST, Entry("a1", "a", Put("k", "2"), 3.0, 4.0, "done", None))


def test_it_shows_the_results_the_faults_and_what_was_excluded() -> None:
    page = report.html(PASSED)
    for text in (
        "All checks passed",
        "1 writes were acknowledged, and none is lost.",
        "freeze of a (chromium)",
        "one-way loss of b (firefox) to c (headless)",
        "skipped: b &lt;is&gt; not healthy",
        "&lt;error&gt; &amp; more",
        *PASSED.setting.exclusions(),
    ):
        assert text in page
    assert "A check failed" in report.html(FAILED)


def test_it_needs_no_other_files() -> None:
    page = report.html(PASSED)
    assert not re.findall(r'(?:src|href)="(?!failure\.html)', page)
    assert "url(" not in page


def test_a_history_that_is_not_linearizable_is_drawn_in_another_file(tmp_path: Path) -> None:
    page = report.write(FAILED, tmp_path)
    assert 'href="failure.html"' in page.read_text()
    assert (tmp_path / "failure.html").exists()
    report.write(PASSED, tmp_path)
    assert not (tmp_path / "failure.html").exists()


@pytest.mark.parametrize(
    "options, length",
    [
        ({}, "MINUTES=1.5"),
        ({"steps": 7}, "CHAOS='--steps 7'"),
        ({"kills": 20}, "KILLS=20"),
        ({"kills": 10, "kill_all": True}, "KILLS_OF_ALL=10"),
    ],
)
def test_it_shows_the_command_that_repeats_the_run(options: dict[str, int], length: str) -> None:
    one = replace(PASSED, options=replace(PASSED.options, **options))
    expected = f"make chaos DURABILITY=browser BROWSERS=cfh {length} SEED=42"
    assert report.command(one) == expected


def titles(drawing: str, kind: str) -> list[str | None]:
    return [
        each.findtext("title")
        for each in ET.fromstring(drawing).iter()
        if each.get("class") == kind
    ]


def test_the_time_line_shows_leaders_faults_and_answers() -> None:
    _, drawing = draw(NAMES, SAMPLES, OCCURRENCES, PASSED.entries, 20.0)
    assert len(titles(drawing, "fault")) == 2
    assert len(titles(drawing, "introducer")) == 1
    assert len(titles(drawing, "skipped")) == 1
    assert titles(drawing, "done") == ["2 s: 1 done per second"]
    assert titles(drawing, "m0") == ["a (chromium) is leader in term 1", "a (chromium): leader"]
