"""Keeps a State correct despite mistakes in its author's code.

- `rollback` undoes the changes of a command that fails.
- `mirror` undoes changes that are made outside a command.
- `shared_globals` detects a global that a command has stored in the State. It finds the
  candidates with `global_data` and `reachable`.
- `save_check` fails a command that leaves a small draft unstorable.
- `determinism` finds code that would make replicas differ. Only tests and drafts import it.
  `clocks` lists the functions that do.
"""

from wraft.core._protection.mirror import Mirror, private_copy
from wraft.core._protection.rollback import RedoLog, SpareCopy
from wraft.core._protection.save_check import SaveCheck
from wraft.core._protection.shared_globals import (
    AliasGuard,
    Apply,
    SharedObject,
    Wrapper,
    unwrapped,
)

__all__ = [
    "AliasGuard",
    "Apply",
    "Mirror",
    "RedoLog",
    "SaveCheck",
    "SharedObject",
    "SpareCopy",
    "Wrapper",
    "private_copy",
    "unwrapped",
]
