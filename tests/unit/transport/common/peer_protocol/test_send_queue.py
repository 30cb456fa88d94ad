"""The order in which waiting messages leave."""

from hypothesis import given
from hypothesis import strategies as st

from wraft.transport.common.framing import MAX_WHOLE, WHOLE, Assembler, Chunk, decode
from wraft.transport.common.peer_protocol import SendQueue

LARGE = bytes(range(256)) * 1200


class Queue(SendQueue):
    """A queue with a clock, and the receiver of its frames."""

    def __init__(self, overtake_after: float) -> None:
        self.now = 0.0
        super().__init__(lambda: self.now, overtake_after)
        self.received: list[bytes] = []
        self._assembler = Assembler(2**30)

    def pass_on(self, count: int = 10**9) -> None:
        while count and (frame := self.next_frame()) is not None:
            count -= 1
            if frame[0] == WHOLE:
                self.received.append(frame[1:])
                continue
            chunk = decode(frame)
            assert isinstance(chunk, Chunk)
            if (payload := self._assembler.add(chunk)) is not None:
                self.received.append(payload)


@given(st.lists(st.sampled_from([0, 1, 500, MAX_WHOLE, 70_000, 200_000]), max_size=12))
def test_messages_leave_in_the_order_they_were_added(sizes: list[int]) -> None:
    queue = Queue(overtake_after=3600)
    payloads = [bytes([number]) * size for number, size in enumerate(sizes)]
    for payload in payloads:
        queue.add(payload)
    assert queue.size == sum(sizes)
    assert queue.is_empty is (payloads == [])
    queue.pass_on()
    assert queue.received == payloads
    assert (queue.size, queue.is_empty) == (0, True)


def test_small_messages_overtake_large_ones_after_a_while_and_keep_their_order() -> None:
    queue = Queue(overtake_after=0.2)
    for payload in LARGE, b"first", LARGE, b"second":
        queue.add(payload)
    queue.now = 0.1
    queue.pass_on(1)
    queue.now = 0.3
    queue.pass_on()
    assert queue.received == [b"first", b"second", LARGE, LARGE]


def test_each_small_message_waits_for_its_own_time() -> None:
    queue = Queue(overtake_after=0.2)
    for now in 0.0, 10.0:
        queue.now = now
        queue.add(LARGE)
        queue.add(b"small")
        queue.pass_on()
    assert queue.received == [LARGE, b"small"] * 2
