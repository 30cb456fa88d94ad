"""Runs `wraft` with link faults: `python -m tests.chaos.members.headless_process run ...`.

Each line of its input is a `Blocked` as JSON, which replaces the last one. `VOTER_PRIORITY` in the
environment is its `Config.voter_priority`.
"""

from __future__ import annotations

import os
import sys
import threading
from functools import partial
from unittest.mock import patch

from tests.chaos.app.src.chaos.link_faults import LinkFaults
from wraft.cli import main
from wraft.core import Config
from wraft.transport.webrtc._native.connection import NativeConnection


def _read_input(link_faults: LinkFaults) -> None:
    for line in sys.stdin:
        link_faults.block_json(line)


if __name__ == "__main__":
    arguments = (LinkFaults(NativeConnection),)
    threading.Thread(target=_read_input, args=arguments, daemon=True).start()
    config = partial(Config, voter_priority=int(os.environ["VOTER_PRIORITY"]))
    with patch("wraft.node._cli.run.Config", config):
        sys.exit(main())
