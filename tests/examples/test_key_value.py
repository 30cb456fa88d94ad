"""Three servers have one content."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import Request, urlopen

import pytest

from examples.key_value.key_value import Store
from tests.documents import blocks
from tests.examples.services import running
from tests.headless.processes import TIMEOUT
from tests.waiting import wait_until
from tools.harness.ports import free_ports
from tools.harness.repository import ROOT
from wraft.core import Call
from wraft.testing import Replica
from wraft.testing.conformance import StateConformance


class TestStore(StateConformance):
    def make(self) -> Store:
        return Store()

    def commands(self) -> Sequence[Call[Store, bool]]:
        return [
            Store.put("colour", "red"),
            Store.put("colour", "blue", old="red"),
            Store.put("colour", "green", old="red"),
            Store.delete("colour"),
            Store.delete("colour"),
            Store.put("colour", "red", old="blue"),
            Store.put("colour", "blue"),
        ]


def test_a_value_is_replaced_only_if_it_is_the_expected_one() -> None:
    store = Replica(Store())
    assert store.propose(Store.put("colour", "red"))
    assert not store.propose(Store.put("colour", "blue", old="green"))
    assert store.propose(Store.put("colour", "blue", old="red"))
    assert store.state.values == {"colour": "blue"}


def request(url: str, value: str | None = None) -> str:
    """Get a value, or set one; return the answer."""
    data, method = (None, "GET") if value is None else (value.encode(), "PUT")
    with urlopen(Request(url, data, method=method), timeout=TIMEOUT) as answer:
        return str(answer.read().decode())


def test_three_servers_have_one_content(tmp_path: Path) -> None:
    (commands,) = blocks(ROOT / "examples/key_value/README.md", "sh")
    names = sorted({*re.findall(r"\b(?:74|80)0\d\b", commands)})
    ports = dict(zip(names, free_ports(6), strict=True))
    commands = re.sub("|".join(names), lambda name: str(ports[name[0]]), commands)
    with running(commands, tmp_path, PYTHONWARNINGS="error") as log:
        wait_until(lambda: "red" in log.read_text().splitlines())
        url = f"http://localhost:{ports['8003']}/colour"
        assert request(f"{url}?old=red", "blue") == "OK\n"
        assert request(url) == "blue\n"
        with pytest.raises(HTTPError, match="409: Conflict") as conflict:
            request(f"{url}?old=red", "green")
        conflict.value.close()
