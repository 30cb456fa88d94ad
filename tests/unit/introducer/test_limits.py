from typing import Any

import pytest

from wraft.introducer import Limits
from wraft.introducer._limits import TokenBucket


@pytest.mark.parametrize(
    "wrong, error",
    [
        ({"message_bytes": 1023}, "message_bytes is 1023, but must be int >= 1024"),
        ({"message_bytes": 2**20 + 1}, "message_bytes is 1048577, but must be int <= 1048576"),
        ({"room_members": 1}, "room_members is 1, but must be int >= 2"),
        ({"connections": True}, "connections is True, but must be int"),
        ({"rate": float("nan")}, "rate is nan, but must be float > 0"),
        ({"join_seconds": float("inf")}, "join_seconds is inf, but must be float <= 86400"),
        ({"pong_seconds": "10"}, "pong_seconds is '10', but must be float"),
        ({"burst": 63}, "burst is 63, but must be at least 64 for a frame of 65536 bytes"),
        ({"queue_bytes": 131_071}, "queue_bytes is 131071, but must be at least twice"),
    ],
    ids=str,
)
def test_a_wrong_limit_is_rejected(wrong: dict[str, Any], error: str) -> None:
    with pytest.raises(ValueError, match=f"^{error}"):
        Limits(**wrong)


def test_a_bucket_gets_no_tokens_from_a_clock_that_goes_back() -> None:
    bucket = TokenBucket(rate=1.0, burst=2, now=100.0)
    assert bucket.take(2, 100.0)
    assert not bucket.take(1, 0.0)
    assert not bucket.take(1, 100.5)
    assert bucket.take(1, 101.0)
