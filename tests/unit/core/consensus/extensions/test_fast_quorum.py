"""How long members take to reply."""

from wraft.core.consensus.extensions.thrifty import ResponseTime


def test_a_reply_to_several_messages_counts_for_the_last_one() -> None:
    time = ResponseTime()
    for last_index, now in ((3, 7.0), (5, 8.0), (6, 8.5)):
        time.on_sent(last_index, now)
    time.on_acknowledged(5, 8.25)
    assert time.expected(8.5) == 0.25
    assert time.expected(9.5) == 1.0


def test_a_repeated_message_counts_from_its_first_time() -> None:
    time = ResponseTime()
    for last_index, now in ((3, 7.0), (3, 9.0), (2, 9.0)):
        time.on_sent(last_index, now)
    time.on_acknowledged(3, 9.5)
    assert time.expected(100.0) == 2.5
