"""The storage that a member uses unless it is given another, and transports with an introducer."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Protocol, runtime_checkable

from wraft.core import NodeId, Storage, Transport
from wraft.storage.sqlite import SqliteStorage

if TYPE_CHECKING:
    from wraft.transport.common import AddressReport, PeerStats
    from wraft.transport.webrtc import IntroducerState, IntroducerStatus


@runtime_checkable
class IntroducerTransport(Protocol):
    """What a transport that uses an introducer has besides the methods of `Transport`."""

    @property
    def introducer_state(self) -> IntroducerState:
        """The state of the connection to the introducer."""
        ...

    @property
    def introducers(self) -> Sequence[IntroducerStatus]:
        """The state of each introducer."""
        ...

    @property
    def problem(self) -> str | None:
        """What is wrong with the introducer, as a sentence, or None."""
        ...


@runtime_checkable
class AddressTransport(Protocol):
    """A transport that connects to addresses."""

    async def probe(self, members: Collection[str] = ()) -> list[AddressReport]:
        """Say who answers at each known address of these members, or of all."""
        ...


@runtime_checkable
class TransportWithStats(Transport, Protocol):
    """A transport that measures its connections."""

    def stats(self) -> dict[str, PeerStats]:
        """Statistics about each peer, by member id."""
        ...


def sqlite_storage(path: Path, *, cluster_name: str, node_id: NodeId) -> Storage:
    """Open a journal in an SQLite file, and lock the file until `close`.

    :raises StorageError: the file cannot be used
    """
    return SqliteStorage(path, cluster_name=cluster_name, node_id=node_id)
