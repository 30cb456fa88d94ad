"""The fixture of the SCTP tests."""

from collections.abc import AsyncIterator

import pytest

from tests.unit.transport.webrtc.native.association_end import AssociationEnd
from wraft.transport.webrtc.native import sctp
from wraft.transport.webrtc.native.corrections.ice import close_connection


@pytest.fixture
async def end(monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[AssociationEnd]:
    monkeypatch.setattr(sctp, "SACK_DELAY", 3600)  # A pause of this process must send nothing.
    made = AssociationEnd()
    yield made
    made.association.sender.close()
    await close_connection(made.connection, made.association)
