"""Serves a node's clients without a network, and makes their requests expensive."""

from __future__ import annotations

import time
from typing import Any

import pytest

from wraft.node._member import requests as r
from wraft.node._service import messages as m
from wraft.node._service.client_server import ClientServer

SLOW = 0.05
"""Virtual seconds that an expensive query takes."""
NOTHING = m.digest_of(m.encode(None))
"""A watch that has seen this waits until its key exists."""


def serve(node: Any) -> ClientServer:
    owner: Any = type("Owner", (), {"node": node, "is_embedded": False})
    server = owner.client_server = ClientServer(
        lambda data, caller: r.handle_request(owner, data, caller)
    )
    server.start(node, ())
    return server


def slow_down(patch: pytest.MonkeyPatch, owner: object, name: str) -> list[float]:
    """Make a function expensive, and return the times of its calls."""
    function, calls = getattr(owner, name), []

    def slow(*arguments: object) -> object:
        calls.append(time.monotonic())
        time.sleep(SLOW)
        return function(*arguments)

    patch.setattr(owner, name, slow)
    return calls
