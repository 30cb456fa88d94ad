"""The command line repeats histories: the same seed always gives the same trace."""

import os
import subprocess
import sys

import pytest

pytestmark = pytest.mark.slow


def run(*arguments: str, hash_seed: str = "0") -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [sys.executable, "-m", "wraft.testing", *arguments],
        env={**os.environ, "PYTHONHASHSEED": hash_seed},
        capture_output=True,
        text=True,
        check=False,
    )


@pytest.mark.parametrize("profile", ["churn", "five-voters"])
def test_a_history_does_not_depend_on_the_order_of_hashes(profile: str) -> None:
    one, other = (run("11", "--profile", profile, "--trace", hash_seed=seed) for seed in "12")
    assert one.returncode == 0, one.stderr
    assert one.stdout.count("\n") > 400
    assert one.stdout == other.stdout


def test_another_seed_gives_another_history() -> None:
    one, other = (run(seed, "--profile", "calm", "--trace").stdout for seed in "12")
    assert one.splitlines()[:200] != other.splitlines()[:200]


def test_options_select_steps_profile_and_events() -> None:
    output = run("3", "--profile", "calm", "--steps", "50").stdout
    assert output.startswith("seed 3, profile calm: ")
    assert int(output.split(": ")[1].split(" steps")[0]) < 400
    output = run("3", "--profile", "crashes", "--only", "crash.1,write.1").stdout
    assert ", 1 crash, " in output
    assert "reload" not in output
    assert run("3", "--profile", "crashes", "--only", "nothing").returncode == 0
    failed = run("3", "--profile", "stormy")
    assert failed.returncode == 2
    assert "stormy" in failed.stderr
