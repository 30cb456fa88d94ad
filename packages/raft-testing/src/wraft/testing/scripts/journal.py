"""The journal of a scripted member: the script decides what it loses in a crash."""

from wraft.core.interfaces import Journal
from wraft.core.journal import records as journal
from wraft.core.journal.recovery import Recovery
from wraft.core.log.restored import Restored
from wraft.core.types import NodeId
from wraft.testing.offline_storage import OfflineStorage, recover


class ScriptedJournal:
    """The durable records of one member."""

    def __init__(self, node_id: NodeId) -> None:
        self.node_id = node_id
        self.records = [journal.first_record(node_id)]
        """The records after the checkpoint."""
        self._checkpoint: bytes | None = None
        self._before_checkpoint: tuple[bytes | None, list[bytes]] | None = None
        self._last_synced: bytes | None = None
        self._unclean_shutdown = False

    def append(self, record: bytes, *, sync: bool = False) -> None:
        """Add a record."""
        self.records.append(record)
        if sync:
            self._last_synced = record
            self._unclean_shutdown = False

    def replace(self, checkpoint: bytes, *, sync: bool) -> None:
        """Replace all records by a checkpoint."""
        self._before_checkpoint = self._checkpoint, self.records
        self.records = []
        self._checkpoint = checkpoint
        if sync:  # A driver writes a synced record with the same content before it.
            self._last_synced = checkpoint

    def restore(self) -> Restored:
        """Read the journal, as a member does when it starts."""
        return journal.restore(self._load(), self.node_id)

    def recover(self) -> Recovery:
        """Make the stopped member the only voter of a new generation.

        :raises RecoveryRefused: the journal has nothing to recover
        """
        storage = OfflineStorage(
            self._load, lambda record: self.append(record, sync=True), self.records.pop
        )
        return recover(storage, self.node_id)

    def _load(self) -> Journal:
        return Journal(
            tuple(self.records),
            self._checkpoint,
            unclean_shutdown=self._unclean_shutdown,
            last_synced=self._last_synced,
        )

    def lose_records(self, count: int) -> None:
        """Lose the newest records, and report an unclean shutdown at the next start.

        A checkpoint counts as one record; the records that it had replaced return.

        :raises ValueError: the journal has fewer records
        """
        for _ in range(count):
            if self.records:
                self.records.pop()
            elif self._before_checkpoint is not None:
                self._checkpoint, self.records = self._before_checkpoint
                self._before_checkpoint = None
            else:
                raise ValueError(f"member {self.node_id} has fewer records")
        self._unclean_shutdown = True

    def rewind(self, count: int) -> None:
        """Become an older clone, which lacks the newest records and reports nothing.

        :raises ValueError: the journal has fewer records
        """
        self.lose_records(count)
        self._unclean_shutdown = False
        self._last_synced = None
