from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from tests.unit.transport.keeper.keepers import Room


@pytest.fixture
async def room(tmp_path: Path) -> AsyncIterator[Room]:
    room = Room(tmp_path)
    yield room
    await room.close()
