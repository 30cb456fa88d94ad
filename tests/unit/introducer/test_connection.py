import pytest

from wraft.introducer import connection as module
from wraft.introducer.connection import ClientSocket, Service, Waiting
from wraft.introducer.limits import Limits
from wraft.introducer.refusals import GOING_AWAY


@pytest.fixture
def connection() -> ClientSocket:
    return ClientSocket(
        Service(Limits(queue_frames=16, queue_bytes=32_768, message_bytes=1024)), 0.0
    )


def test_frames_leave_in_order(connection: ClientSocket) -> None:
    assert connection.put(b"one")
    assert connection.put(b"two")
    connection.close(GOING_AWAY, b"last")
    assert connection.queued == (3, 10)
    assert [connection.take() for _ in range(4)] == [b"one", b"two", b"last", None]
    assert connection.queued == (0, 0)


@pytest.mark.parametrize("frame, count", [(b"x", 16), (b"x" * 32_768, 1)], ids=["frames", "bytes"])
def test_a_full_queue_takes_only_the_last_frame(
    connection: ClientSocket, frame: bytes, count: int
) -> None:
    assert all(connection.put(frame) for _ in range(count))
    assert not connection.put(b"x")
    assert connection.queued == (count, count * len(frame))
    connection.close(GOING_AWAY, b"last")
    assert [connection.take(), connection.take()] == [b"last", None]


def test_if_much_waits_for_all_together_only_those_with_little_get_more(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(module, "_MOST_WAITING", 5000)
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
