import pytest

from wraft.introducer import Limits
from wraft.introducer import _connection as module
from wraft.introducer._connection import ClientSocket, Service, Waiting


def test_if_much_waits_for_all_together_only_those_with_little_get_more(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(module, "_MAX_WAITING", 5000)
    limits = Limits(queue_bytes=32_768, message_bytes=1024)
    waiting = Waiting()
    hostile, other = (ClientSocket(Service(limits), 0.0, number, waiting) for number in range(2))
    for _ in range(6):
        assert hostile.put(b"x" * 1000)
    assert not hostile.put(b"x" * 1000)
    assert other.put(b"x" * 1000)
    assert hostile.take()
    assert waiting.bytes == 6000
    hostile.clear()
    assert waiting.bytes == 1000
    assert hostile.put(b"x")
