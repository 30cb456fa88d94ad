"""`run` writes the results of a script, and `check` compares them with a file."""

from pathlib import Path

import pytest

from tests.scenarios.language import ScriptFailed, check, run

SCRIPT = """\
# An election.
members a b c

campaign a
  a leader, term 2, vote a, leader a, log 1 2, commit 0
  b follower, term 2, vote a, leader none, log 1, commit 0
  c follower, term 2, vote a, leader none, log 1, commit 0
"""
COMMANDS = SCRIPT.partition("  a leader")[0]
WRONG = SCRIPT.replace("b follower", "b leader")


@pytest.mark.parametrize("text", [COMMANDS, WRONG, SCRIPT], ids=["none", "wrong", "right"])
def test_a_run_replaces_all_results_and_nothing_else(text: str) -> None:
    assert run(text) == SCRIPT


def test_check_shows_the_difference_and_writes_it_only_on_request(tmp_path: Path) -> None:
    path = tmp_path / "election.txt"
    path.write_text(WRONG)
    with pytest.raises(ScriptFailed, match=r"election\.txt has other results") as caught:
        check(path)
    assert "-  b leader, term 2" in str(caught.value)
    assert "+  b follower, term 2" in str(caught.value)
    assert path.read_text() == WRONG
    check(path, rewrite=True)
    assert path.read_text() == SCRIPT
    check(path)


@pytest.mark.parametrize(
    "line, reason",
    [
        ("dance a", "there is no command 'dance', but members"),
        ("campaign x", "x"),
        ("campaign", "`campaign a`: expire this member"),
        ("deliver a b", "'a' is not a link such as a->b"),
        ("duplicate a->b VoteReply", "no VoteReply was delivered there"),
        ("wait soon", "'soon' is not a time such as 100ms or 2s"),
        ("settle a", "this command has no arguments: a"),
        ("voters a", "must come before all others"),
        ("inject b->a Hello", "there is no message 'Hello'"),
        ("inject b->a VoteReply term=1", "VoteReply needs term, granted, pre"),
        ("inject b->a VoteReply term=1 granted=1 pre=1 kind=1", "VoteReply needs term"),
        ("inject b->a VoteReply term=x granted=true pre=true", "Expected `int`"),
        ("change a b c", "write: change a voters"),
    ],
)
def test_an_invalid_command_is_reported_with_its_line(
    line: str, reason: str, tmp_path: Path
) -> None:
    path = tmp_path / "broken.txt"
    path.write_text(f"members a b c\ncrash c\n{line}\n")
    with pytest.raises(ScriptFailed) as caught:
        check(path)
    assert "broken.txt, line 3" in str(caught.value)
    assert reason in str(caught.value)


@pytest.mark.parametrize(
    "script, reason",
    [
        ("campaign a", "name the members first"),
        ("members a\nconfig heartbeat_interval -1\ntick a", "heartbeat_interval"),
        ("members a\nconfig speed 3", "no setting 'speed'"),
    ],
)
def test_an_invalid_setup_is_refused(script: str, reason: str) -> None:
    with pytest.raises(ScriptFailed, match=reason):
        run(script)


def test_an_error_of_the_algorithm_is_a_result() -> None:
    script = """
members a b c
log b 1 2
inject a->b AppendEntries term=2 prev_log_index=2 prev_log_term=2 commit_index=2 entries=
inject a->b AppendEntries term=3 prev_log_index=1 prev_log_term=1 commit_index=2 entries=2/3
"""
    assert "! InvariantBroken: entry 2 would be truncated" in run(script)


ELECTED = "members a b c\ncampaign a\nsettle\n"


@pytest.mark.parametrize("command", ["recover c", "lose_records c 1"])
def test_only_the_journal_of_a_stopped_member_can_be_changed(command: str) -> None:
    with pytest.raises(ScriptFailed, match="member c is running: crash it first"):
        run(ELECTED + command)
