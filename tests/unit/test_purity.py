"""`make verify` refuses a core that could not repeat a run."""

import pytest

from tools.purity import check_module


@pytest.mark.parametrize(
    "module,source",
    [
        ("_consensus.raft", "import msgspec\nfrom wraft.core._types import NodeId"),
        ("_consensus.raft", "from random import Random\nimport random\nrng: random.Random"),
        ("_api.node", "import time\nimport anyio\nasync def run(): await anyio.sleep(1)"),
        ("interfaces", "class Storage:\n    async def load(self): ..."),
        ("_driver.driver", "import logging"),
    ],
)
def test_what_can_be_repeated_is_allowed(module: str, source: str) -> None:
    assert list(check_module(module, source)) == []


@pytest.mark.parametrize(
    "source,error",
    [
        ("import time", "must not import time"),
        ("def f():\n    import asyncio", "line 2: a pure module must not import asyncio"),
        ("import logging", "must not import logging"),
        ("import anyio", "must not import anyio"),
        ("from random import choice", "must not import random.choice"),
        ("import random\nrandom.random()", "must not use random.random"),
        ("open('x')", "must not call open()"),
        ("async def f(): ...", "must not use async"),
        ("from wraft.core._api.node import Node", "must not import wraft.core._api.node"),
        ("from wraft.core import memory", "must not import wraft.core.memory"),
    ],
)
def test_a_clock_io_or_chance_in_the_algorithm_is_refused(source: str, error: str) -> None:
    (found,) = check_module("_consensus.raft", source)
    assert error in found
