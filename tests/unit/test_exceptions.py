"""One `except` clause catches whatever a node, a member, a client or a lock can raise."""

from importlib import import_module
from typing import Any

import pytest

from tests.keyvalue import KeyValue
from wraft.coordination import Cluster, Coordination
from wraft.core import InvalidConfig, Node, RaftError
from wraft.node import Member

KEY = "ab" * 16


@pytest.mark.parametrize("name", ["core", "core.errors", "node", "coordination"])
def test_each_public_exception_is_a_raft_error(name: str) -> None:
    module = import_module(f"wraft.{name}")
    exported = (getattr(module, name) for name in getattr(module, "__all__", dir(module)))
    errors = [kind for kind in exported if isinstance(kind, type) and issubclass(kind, Exception)]
    assert errors
    assert [kind for kind in errors if not issubclass(kind, RaftError)] == []


@pytest.mark.parametrize(
    "arguments",
    [
        {"cluster_key": "nonsense", "listen": ":7400"},
        {"cluster_key": KEY, "listen": "no port"},
        {"cluster_key": KEY, "introducer": "http://a.example"},
        {"cluster_key": KEY, "keeper": "a.example"},
        {"cluster_key": KEY, "listen": ":7400", "on_event": "print"},
    ],
)
def test_a_bad_argument_of_a_member_is_an_invalid_config(arguments: dict[str, Any]) -> None:
    with pytest.raises(InvalidConfig):
        Member(KeyValue(), **arguments)


BAD: Any = object()


@pytest.mark.parametrize(
    "call",
    [
        lambda node: node.propose(BAD),
        lambda node: node.propose(Coordination.put(BAD, BAD)),
        lambda node: node.propose(Coordination.put("a", "1"), timeout=BAD),
        lambda node: node.propose_many(BAD),
        lambda node: node.propose_many([], client=BAD),
        lambda node: node.propose_many([], timeout=BAD),
        lambda node: node.read(BAD),
        lambda node: node.read(len, timeout=BAD),
        lambda node: node.wait(BAD),
        lambda node: node.admin.transfer_leadership(BAD),
        lambda node: Cluster(node).put(BAD, "1"),
        lambda node: Cluster(node).lock(BAD).acquire(),
    ],
)
async def test_a_bad_argument_of_a_call_is_an_invalid_config(call: Any) -> None:
    async with Node(Coordination()) as node:
        with pytest.raises(InvalidConfig):
            await call(node)
        await Cluster(node).put("a", "1")
