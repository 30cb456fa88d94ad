"""Each command does what its docstring says, and returns the result."""

from inspect import getdoc

import pytest

from wraft.testing.scripts import COMMANDS, ScriptFailed, run

ELECTED = "members a b c\ncampaign a\nsettle\n"


def result(script: str) -> list[str]:
    """Run a script, and return the result of its last command."""
    lines = run(script).splitlines()
    last = max(n for n, line in enumerate(lines) if not line.startswith("  "))
    return [line.strip() for line in lines[last + 1 :]]


@pytest.mark.parametrize("name", COMMANDS)
def test_a_docstring_starts_with_an_example(name: str) -> None:
    assert (getdoc(COMMANDS[name]) or "").startswith(f"``{name}")


@pytest.mark.parametrize(
    "script, expected",
    [
        (
            "members a b\nlog a 1 1 2\nterm 5 a\nstate",
            [
                "a follower, term 5, vote none, leader none, log 1 1 2, commit 0",
                "b follower, term 1, vote none, leader none, log 1, commit 0",
            ],
        ),
        ("members a b c\nlearners c\nconfiguration a", ["a voters a b, learners c"]),
        (
            "members a b\nvoters a\nstate b",
            ["b follower, term 0, vote none, leader none, log empty, commit 0"],
        ),
        (
            "members a b\nconfig heartbeat_interval 0.25\ncampaign a\ntimers a",
            ["a heartbeat in 250ms"],
        ),
    ],
)
def test_the_first_commands_set_up_the_cluster(script: str, expected: list[str]) -> None:
    assert result(script) == expected


def test_a_request_has_a_number_and_its_result_too() -> None:
    text = run(f"{ELECTED}propose a x=1\npropose a y=2\nsettle\nread a\nsettle\n")
    for line in ("write 2 at a", "write 1: applied (1)", "write 2: applied (2)"):
        assert f"  {line}\n" in text
    assert text.endswith("  read 3: sees x=1 y=2\n")


def test_a_request_at_a_crashed_member_has_no_result() -> None:
    text = run(f"{ELECTED}propose a x=1\ncrash a\nrestart a\ncampaign b\nsettle")
    assert "write 1" not in text.partition("crash a")[2]


@pytest.mark.parametrize(
    "script, expected",
    [
        ("cut a->b\npropose a x\nlinks", "a->c AppendEntries of term 2 after 2/2, commit 2; 3/2 x"),
        ("cut a b\ncut a c\npropose a x\nlinks", "nothing"),
        (
            "isolate a\nheal\npropose a x\ndrop a->b",
            "lost a->b AppendEntries of term 2 after 2/2, commit 2; 3/2 x",
        ),
        (
            "propose a x\npropose a y\ndeliver a->b 1",
            "a->b AppendEntries of term 2 after 2/2, commit 2; 3/2 x",
        ),
        ("propose a x\ndeliver a->b\ndeliver a->b", "nothing"),
        (
            "propose a x\nsettle\nduplicate a->b AppendEntries",
            "a->b AppendEntries of term 2 after 2/2, commit 2; 3/2 x",
        ),
        ("sleep 150ms\ntimers a", "a heartbeat in -50ms"),
        ("sleep 150ms\ntick a\ntimers a", "a heartbeat in 100ms"),
        ("wait 0.15s\ntimers a", "a heartbeat in 50ms"),
        ("crash c\nstate c", "c is stopped"),
        ("crash c\nrecover c", "c starts generation 1, removed a b"),
        ("progress a", "b replicate, match 2, next 3"),
        ("progress b", "nothing"),
        ("propose a x\nsettle\napplied", "a x"),
        ("entries a", "1/1 voters a b c"),
    ],
)
def test_a_command_returns_its_result(script: str, expected: str) -> None:
    assert result(ELECTED + script)[0] == expected


@pytest.mark.parametrize(
    "script, expected",
    [
        (
            "change a voters a b learners c expecting 1",
            "a uses voters a b, outgoing a b c, demoted c",
        ),
        ("change a voters a b expecting 7", "expected index 7, current index 1"),
        ("transfer b c\nsettle", "c leader, term 3"),
        ("transfer a x", "transfer 1: refused (x is not a voter)"),
        ("slow a\npropose a x\npropose a y\nstate a", ", 2 not durable"),
        ("slow a\npropose a x\npropose a y\npersist a 1", ", 1 not durable"),
        (
            "propose a x\nsettle\nwait 200ms\ncrash c\nlose_records c 1\nrestart c",
            "log 1 2, commit 0, recovering",
        ),
        ("detect_clone c", ", clone"),
    ],
)
def test_a_command_shows_what_it_has_changed(script: str, expected: str) -> None:
    assert any(expected in line for line in result(ELECTED + script))


@pytest.mark.parametrize("command", ["recover c", "lose_records c", "rewind c 1"])
def test_only_the_journal_of_a_stopped_member_can_be_changed(command: str) -> None:
    with pytest.raises(ScriptFailed, match="member c is running: crash it first"):
        run(ELECTED + command)


def test_a_member_cannot_lose_more_records_than_it_has() -> None:
    with pytest.raises(ScriptFailed, match="member c has fewer records"):
        run(f"{ELECTED}crash c\nlose_records c 9")
