"""Limits on reports about faults."""

from wraft.transport.webrtc._mesh.mesh import ReportLimiter


def test_a_sender_is_reported_once_a_minute() -> None:
    limiter = ReportLimiter()
    assert [now for now in range(180) if limiter.allows(float(now), "a")] == [0, 60, 120]


def test_only_a_few_senders_are_reported_at_a_time() -> None:
    limiter = ReportLimiter()
    assert sum(limiter.allows(number / 1000, str(number)) for number in range(1000)) == 16
    assert limiter.allows(61.0, "a")
