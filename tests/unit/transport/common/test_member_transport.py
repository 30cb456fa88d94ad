"""The base of all transports: wrong arguments fail where they are given."""

from __future__ import annotations

from typing import Any

import pytest

from wraft.transport.common.member_transport import MemberTransport

KEY = "0123456789abcdef" * 2
MEMBER = "a" * 16


class Transport(MemberTransport[object, object]):
    def __init__(self, key: str = KEY, on_event: Any = None) -> None:
        super().__init__(key, on_event, max_payload=3)

    def start(self, member: str = MEMBER) -> None:
        self._prepare_start(member, lambda _peer, _payload: None, lambda _peers: None)
        self._mesh = object()


def test_it_starts_once_and_for_a_member() -> None:
    transport = Transport()
    with pytest.raises(ValueError, match="node_id"):
        transport.start("me")
    transport.start()
    with pytest.raises(RuntimeError, match="only once"):
        transport.start()


def test_arguments_are_checked() -> None:
    with pytest.raises(ValueError, match="cluster key"):
        Transport("secret")
    with pytest.raises(TypeError, match="must be a function"):
        Transport(on_event="no function")
    for number, nonces in ((0, ("0" * 16,)), (1, ()), (1, ("zero",))):
        with pytest.raises(ValueError, match="but must"):
            Transport().set_incarnation(number, nonces, lambda: None)
