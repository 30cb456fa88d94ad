"""What members and keepers send and store to stay within a keeper's size limit."""

import msgspec

from tests.compatibility.kept import extends_msgpack, kept
from wraft.core import MsgpackDecoder
from wraft.core._keeper import KeeperState
from wraft.core._state_machine import StateMachine
from wraft.testing._simulation.ledgers import Ledger
from wraft.transport.keeper import frames

HELLO = frames.Hello(b"p" * 32, b"s" * 64, "ann", "token", "a.example:443", observes_limit=True)
COPY = KeeperState(term=3, size_limit=1000, granted_bytes=5000)


def sample(name: str) -> bytes:
    return bytes.fromhex(kept("keeper-limit.json")[name])


def test_a_hello_that_observes_the_limit_is_read_and_written_as_before():
    assert frames.decode_member_frame(sample("hello")) == HELLO
    assert extends_msgpack(frames.encode_frame(HELLO), sample("hello"))


def test_the_size_granted_to_a_copy_is_read_and_written_as_before():
    assert MsgpackDecoder(KeeperState).decode(sample("copy")) == COPY
    assert extends_msgpack(msgspec.msgpack.encode(COPY), sample("copy"))


def test_the_space_for_a_copy_is_read_and_written_as_before():
    copy = frames.Copy(None, 700, 1000, 30, available_bytes=800)
    data = bytes.fromhex(kept("keeper-space.json")["copy"])
    assert frames.decode_keeper_frame(data) == copy
    assert extends_msgpack(frames.encode_frame(copy), data)


def test_a_command_that_the_leader_has_removed_fails_alone():
    ledger = Ledger()
    _, _, (removed, applied) = StateMachine(ledger).apply(sample("entry"))
    assert removed.data.startswith(b"QuotaExceeded: ")
    assert not applied.has_failed
    assert ledger.names == [7]
