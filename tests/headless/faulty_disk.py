"""The usual State, for a member whose disk can be slow or hang.

Import it only there: `wraft run --state tests.headless.faulty_disk:Coordination`.
"""

import time
from collections.abc import Sequence
from typing import Final

from wraft.coordination import Coordination
from wraft.storage.sqlite._database import Database

__all__ = ["Coordination"]

_write: Final = Database.write


def write(self: Database, checkpoint: bytes | None, records: Sequence[bytes]) -> None:
    """Commit, but not while the data directory has a file `hangs`, and late if it has `slow`."""
    while self.path.with_name("hangs").exists():
        time.sleep(0.01)
    if self.path.with_name("slow").exists():
        time.sleep(1.2)
    _write(self, checkpoint, records)


Database.write = write  # type: ignore[method-assign]
