"""What a synchronous web app and its tests need from a client."""

from collections.abc import Callable
from pathlib import Path
from traceback import format_exception
from typing import Any

import pytest

from tests.unit.node.client.members import KEY
from tests.unit.node.store import Store
from wraft.cli import main
from wraft.core import (
    CommandFailed,
    Config,
    InvalidConfig,
    NoLeader,
    OutcomeUnknown,
    Overloaded,
    Unavailable,
)
from wraft.node import Client, ClientRejected, Member, NotConnected, PermissionDenied, Rights
from wraft.node.testing import BlockingLocalCluster
from wraft.transport.common.client_token import new_token
from wraft.transport.tcp import TcpTransport

TOKEN: Any = new_token()
SECRET = TOKEN[-64:-32]


def test_a_synchronous_test_proposes_commands_in_order(
    blocking_raft_cluster: Callable[..., BlockingLocalCluster[Store]],
) -> None:
    cluster = blocking_raft_cluster(size=1, state=Store)
    store, add = cluster.client().blocking(), Store.add("n")
    *sums, _, failure, _ = store.propose_many(
        [add, add, Store.put("n", "x"), add, Store.put("n", "last")]
    )
    assert sums == [1, 2]
    assert isinstance(failure, CommandFailed)
    assert store.propose_many([]) == []
    with pytest.raises(PermissionDenied):
        cluster.client(Rights(read=True)).blocking().propose_many([add, add])
    cluster.kill(cluster.leader_number)
    assert cluster.call(lambda local: local.running) == []
    cluster.restart(0)
    assert cluster.client().blocking().read(Store.get("n")) == "last"


@pytest.mark.parametrize("server, token", [(None, None), ("", ""), ("db:1", "dummy")])
def test_missing_settings_fail_each_call_but_not_the_import(
    server: str | None, token: str | None
) -> None:
    store = Client(Store, server, token).blocking()
    for _ in range(2):
        with pytest.raises(InvalidConfig, match="token"):
            store.read(Store.get("n"))


def test_only_temporary_errors_mean_try_again() -> None:
    for kind in NoLeader, NotConnected, OutcomeUnknown, Overloaded:
        assert issubclass(kind, Unavailable)
    assert not issubclass(ClientRejected, Unavailable)


@pytest.mark.parametrize(
    "mistake",
    [
        lambda: Client(Store, TOKEN, "db:1").__enter__(),
        lambda: Client(Store, ["db:1", TOKEN], TOKEN).__enter__(),
        lambda: Client(Store, data_directory=TOKEN).__enter__(),
        lambda: Client(Store, "db:1", TOKEN, timeout=TOKEN),
        lambda: Client(Store, "db:1", TOKEN).blocking().watch(TOKEN),
        lambda: Member(Store(), TOKEN, listen=":0"),
        lambda: Member(Store(), KEY, listen=":0", data_directory=TOKEN),
        lambda: Member(Store(), KEY, listen=":0", name=TOKEN),
        lambda: Member(Store(), KEY, keeper=f"wss://example.org/{TOKEN}"),
        lambda: TcpTransport(KEY, listen=TOKEN),
        lambda: Config(target_size=TOKEN),
    ],
)
def test_no_error_prints_a_misplaced_token(mistake: Callable[[], object]) -> None:
    with pytest.raises((ValueError, TypeError)) as raised:
        mistake()
    assert SECRET not in "".join(format_exception(raised.value)) + repr(raised.value)


def test_a_token_does_not_become_the_name_of_a_file(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["new", "--out", str(tmp_path / TOKEN)]) == 2
    assert SECRET not in "".join(capsys.readouterr())


@pytest.mark.parametrize(
    "words", ["members add --data db", "transfer --data db", "web bundle", "introducer --host"]
)
def test_a_token_is_not_taken_for_a_name(words: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main([*words.split(), TOKEN]) == 2
    output = "".join(capsys.readouterr())
    assert "client token" in output
    assert SECRET not in output


def test_a_cluster_with_a_large_state_shuts_down_cleanly(
    blocking_raft_cluster: Callable[..., BlockingLocalCluster[Store]],
) -> None:
    store = blocking_raft_cluster(size=1, state=Store).client().blocking()
    for number in range(10):
        store.propose(Store.put(str(number), "x" * 200_000))
