"""Real processes compare their states."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.headless.conftest import only_tcp
from tests.headless.processes import STEADY, Cluster, MemberProcess
from tests.waiting import wait_until

pytestmark = only_tcp

PROGRAM = """
import os
from statistics import NormalDist
from msgspec import Struct
from wraft.core import Context

class Words(Struct):
    words: set[str] = set()
    luck: float = 0.0

    def apply(self, text: str, context: Context) -> float:
        # This stands for a dependency that changes, which no check of the State's code can see.
        self.words.update(text.split(vars(os)["environ"].get("WORD_SEPARATOR")))
        if text == "dice":
            self.luck = NormalDist().samples(1)[0]
        return self.luck
"""


def test_processes_with_a_random_state_say_so_and_take_one_state(
    new_cluster: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "words.py").write_text(PROGRAM)
    members = leader, *followers = [new_cluster.member(name, state="words:Words") for name in "abc"]
    for seed, member in enumerate(members):
        monkeypatch.setenv("PYTHONHASHSEED", str(seed))
        member.program = tmp_path
        member.start_without_waiting(*STEADY)
    leader.init()
    for member in members:
        member.run("wait")
    leader.run("transfer", leader.node_id)

    def propose_and_agree(proposer: MemberProcess, text: str) -> tuple[int, str]:
        last = leader.status["log"]["last_index"] + 1
        result = proposer.run("propose", text)
        wait_until(lambda: all(m.status["comparison"]["agreed_index"] >= last for m in members))
        return last, result

    propose_and_agree(leader, '"each process has another order for these words"')
    assert not any(member.status["comparison"]["mismatch"] for member in members)

    entry, luck = propose_and_agree(leader, '"dice"')
    for member in members:
        doctor = member.call("doctor")
        assert doctor.code == 1
        for text in (doctor.out, member.call("status").out, member.log):
            assert f"came to differ at entry {entry}" in " ".join(text.split())
    assert not (leader.directory / "corrupt-first.backup").exists()
    restored = new_cluster.member("restored", state="words:Words")
    restored.program = tmp_path
    monkeypatch.syspath_prepend(tmp_path)
    backup = followers[1].directory / "corrupt-first.backup"
    restored.run("restore", backup, "--state", "words:Words", "--alone")
    restored.start(*STEADY)
    assert 0 != json.loads(restored.run("state"))["luck"] != float(luck)
    restored.kill()

    restarted = followers[0]
    restarted.kill()
    restarted.start()
    assert propose_and_agree(restarted, '"more"')[1] == luck
    assert restarted.status["comparison"]["mismatch"] is None


def write_and_kill(member: MemberProcess, other: MemberProcess, word: str) -> None:
    """Kill the member once it has a durable digest of a state with this word."""
    member.run("propose", json.dumps(word))
    written = member.status["commit_index"]
    other.start(*STEADY)
    member.run("propose", '"more"')
    # A member records a digest when it has compared it, and the next write makes that durable.
    wait_until(lambda: member.status["comparison"]["agreed_index"] >= written)
    other.kill()
    member.run("propose", '"more"')
    member.kill()


@pytest.mark.nightly
def test_a_killed_process_reports_a_replay_that_differs_and_keeps_its_data(
    new_cluster: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "words.py").write_text(PROGRAM)
    member, other = (new_cluster.member(name, state="words:Words") for name in "ab")
    member.program = other.program = tmp_path
    member.start_alone(*STEADY)
    write_and_kill(member, other, "Tea")

    monkeypatch.setenv("WORD_SEPARATOR", "e")
    member.start(*STEADY)
    wait_until(lambda: "does not reproduce the state" in member.log)
    doctor = " ".join(member.call("doctor").out.split())
    assert "it differs in: words" in doctor
    assert "--accept-replay" in doctor
    member.stop()

    member.start(*STEADY)  # As a supervisor would, before anybody has undone the change.
    assert member.call("propose", '"more"').code
    assert member.status["log"]["snapshot_index"] == 0
    member.stop()

    monkeypatch.delenv("WORD_SEPARATOR")
    member.start(*STEADY)
    assert set(json.loads(member.run("state"))["words"]) == {"Tea", "more"}
    assert member.status["state"]["error"] is None
    write_and_kill(member, other, "Beer")

    monkeypatch.setenv("WORD_SEPARATOR", "e")
    member.start()
    assert member.call("propose", '"more"').code
    member.run("snapshot", "--accept-replay")
    member.run("propose", '"more"')
    assert {"Tea", "B", "r"} <= set(json.loads(member.run("state"))["words"])
