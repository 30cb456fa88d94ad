"""Real processes compare their states."""

from __future__ import annotations

import json
from base64 import b64decode
from pathlib import Path

import msgspec
import pytest

from tests.headless.conftest import only_tcp
from tests.headless.processes import STEADY, Cluster
from tests.waiting import wait_until

pytestmark = [pytest.mark.slow, only_tcp]

PROGRAM = """
import random
from msgspec import Struct

class Words(Struct):
    words: set[str] = set()
    luck: float = 0.0

    def apply(self, text: str) -> float:
        self.words.update(text.split())
        if text == "dice":
            self.luck = random.random()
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

    def wait_for_agreement() -> None:
        last = leader.status["last_log_index"]
        wait_until(lambda: all(m.status["comparison"]["agreed_index"] >= last for m in members))

    leader.run("propose", '"each process has another order for these words"')
    wait_for_agreement()
    assert not any(member.status["comparison"]["mismatch"] for member in members)

    luck = leader.run("propose", '"dice"')
    entry = leader.status["last_log_index"]
    wait_for_agreement()
    for member in members:
        doctor = member.call("doctor")
        assert doctor.code == 1
        for text in (doctor.out, member.call("status").out, member.log):
            assert f"came to differ at entry {entry}" in " ".join(text.split())
    assert not (leader.directory / "corrupt-first.json").exists()
    for member in followers:
        kept = json.loads((member.directory / "corrupt-first.json").read_text())
        assert 0 < kept["state"]["luck"] != float(luck)
        assert msgspec.msgpack.decode(b64decode(kept["snapshot"]))["luck"] == kept["state"]["luck"]

    restarted = followers[0]
    restarted.kill()
    restarted.start()
    assert restarted.run("propose", '"more"') == luck
    wait_for_agreement()
    assert restarted.status["comparison"]["mismatch"] is None
