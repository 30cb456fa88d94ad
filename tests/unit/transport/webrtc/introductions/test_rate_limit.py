"""How much a member can send to others through this one."""

from wraft.transport.webrtc.mesh.introductions import RateLimit


def test_a_large_frame_counts_more() -> None:
    limit = RateLimit(0.0)
    assert sum(limit.allows(0.0, 50 * 1024) for _ in range(100)) == 20
