"""The name of a member whose storage may be lost: the same command on an empty disk makes it again.

The cluster then lets the new member take the place of the old one (`wraft.core.types.name_of`).
"""

from __future__ import annotations

import hashlib
import os
import re
import socket
from pathlib import Path
from typing import Final

_HOST_LENGTH: Final = 24


def default_name(data_directory: Path) -> str:
    """Return a name made from the host's name and the path of the data directory, like "db1-3fa2".

    Two members on one machine have different names, because their directories differ.
    """
    host = re.sub("[^a-z0-9]+", "-", socket.gethostname().partition(".")[0].lower())
    path = os.path.abspath(data_directory)  # noqa: PTH100  `resolve` depends on what exists
    digest = hashlib.sha256(os.fsencode(path)).hexdigest()
    return f"{host.strip('-')[:_HOST_LENGTH] or 'member'}-{digest[:4]}"
