"""The bytes in flight."""

from hypothesis import given
from hypothesis import strategies as st

from wraft.transport.webrtc.native.corrections.association import BytesInFlight


@given(
    sizes=st.lists(st.integers(1, 5000), max_size=30),
    steps=st.lists(st.integers(0, 12), max_size=60),
)
def test_a_message_counts_until_its_last_fragment_is_acknowledged(
    sizes: list[int], steps: list[int]
) -> None:
    in_flight = BytesInFlight(1160)
    fragments = []
    for size in sizes:
        in_flight.add(size)
        fragments += [0] * ((size - 1) // 1160) + [size]
    acknowledged = 0
    for step in steps:
        in_flight.acknowledge(min(step, len(fragments) - acknowledged))
        acknowledged = min(acknowledged + step, len(fragments))
        assert in_flight.size == sum(fragments[acknowledged:])


def test_acknowledgements_of_unsent_data_do_not_count_later() -> None:
    in_flight = BytesInFlight(1000)
    in_flight.add(5)
    in_flight.acknowledge(1_000_000)
    in_flight.add(7)
    assert in_flight.size == 7
