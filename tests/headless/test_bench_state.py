"""The benchmark of an ordinary State runs."""

import pytest

from benchmarks.state import main

pytestmark = pytest.mark.nightly


@pytest.mark.parametrize(
    "row, expected",
    [
        ("refusals", "the ratio of these medians"),
        ("snapshot", "relative to encoding"),
        ("nested", "per second"),
        ("table", "relative to 20"),
    ],
)
def test_a_row_is_measured(row: str, expected: str, capsys: pytest.CaptureFixture[str]) -> None:
    main(["--rows", row, "--orders", "100", "--seconds", "1", "--rounds", "1"])
    assert expected in capsys.readouterr().out


def test_a_client_is_told_of_overload(capsys: pytest.CaptureFixture[str]) -> None:
    main(["--rows", "overload", "--seconds", "3"])
    assert capsys.readouterr().out.count("Overloaded") == 2
