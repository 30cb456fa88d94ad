"""The fixture of the SCTP tests."""

from collections.abc import AsyncIterator

import pytest

from tests.unit.transport.webrtc.native.association_end import AssociationEnd
from wraft.transport.webrtc.native.corrections.ice import close_connection


@pytest.fixture
async def end() -> AsyncIterator[AssociationEnd]:
    made = AssociationEnd()
    yield made
    made.association.sender.close()
    await close_connection(made.connection, made.association)
