"""One round of `make chaos-servers`, with the same faults each time."""

import asyncio
from pathlib import Path

import pytest

from tests.chaos.servers.__main__ import run


@pytest.mark.nightly
def test_clients_keep_their_guarantees_through_every_fault(tmp_path: Path) -> None:
    asyncio.run(run(tmp_path, seed=1, seconds=0, say=print))
