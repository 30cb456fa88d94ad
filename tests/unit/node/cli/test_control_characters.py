"""Text from a file or another machine cannot control the terminal that shows it."""

import json
import sys

import pytest

from wraft.node._cli.subcommand import write_json, write_line, write_notice

HOSTILE = "a\x1b[2J\r\x9b\x07\tü\nb"
SHOWN = "a\\u001b[2J\\u000d\\u009b\\u0007\tü\nb\n"


def test_results_and_errors_are_escaped(capsys: pytest.CaptureFixture[str]) -> None:
    write_line(HOSTILE)
    write_notice(HOSTILE)
    assert capsys.readouterr() == (SHOWN, SHOWN)


def test_escaped_json_keeps_its_meaning(capsys: pytest.CaptureFixture[str]) -> None:
    write_json([HOSTILE])
    line = capsys.readouterr().out.removesuffix("\n")
    assert line.isprintable()
    assert json.loads(line) == [HOSTILE]


@pytest.mark.parametrize("is_terminal, expected", [(True, SHOWN), (False, f"{HOSTILE}\n")])
def test_a_stored_value_is_escaped_only_for_a_terminal(
    capsys: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
    is_terminal: bool,
    expected: str,
) -> None:
    monkeypatch.setattr(sys.stdout, "isatty", lambda: is_terminal)
    write_line(HOSTILE, is_data=True)
    assert capsys.readouterr().out == expected
