"""How much a member can send to others through this one."""

from wraft.transport.webrtc.mesh.introductions import RateLimit


def test_a_burst_is_allowed_and_then_fifty_frames_a_second() -> None:
    limit = RateLimit(0.0)
    assert sum(limit.allows(0.0, 10) for _ in range(2000)) == 1000
    assert sum(limit.allows(1.0, 10) for _ in range(2000)) == 50


def test_a_large_frame_counts_more() -> None:
    limit = RateLimit(0.0)
    assert sum(limit.allows(0.0, 50 * 1024) for _ in range(100)) == 20
