from bench.measurement.timeline import (
    INTERVAL,
    LEADER,
    MAX_MARKS,
    MAX_POINTS,
    Timeline,
)


def test_the_number_of_points_and_marks_is_bounded() -> None:
    assert Timeline(0, 60).interval == INTERVAL
    assert 86_400 / Timeline(0, 86_400).interval <= MAX_POINTS
    timeline = Timeline(0, 10)
    for number in range(MAX_MARKS + 5):
        timeline.mark(number, LEADER, "")
    assert (len(timeline.marks), timeline.marks_left_out) == (MAX_MARKS, 5)
