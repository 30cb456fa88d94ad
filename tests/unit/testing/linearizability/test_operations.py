import pytest

from wraft.testing.linearizability import Operation, Recorder


def test_a_recorder_numbers_calls_and_returns() -> None:
    recorder: Recorder[str, int] = Recorder()
    one = recorder.called("a", "x", "first")
    other = recorder.called("b", "y", "second")
    recorder.returned(other, 2)
    recorder.returned(one, 1)
    recorder.called("c", "x", "lost")
    recorder.refused(recorder.called("d", "x", "refused"))
    assert list(recorder.operations) == [
        Operation("a", "x", "first", 1, 1, 4),
        Operation("b", "y", "second", 2, 2, 3),
        Operation("c", "x", "lost", None, 5, None),
    ]


def test_a_call_returns_once() -> None:
    recorder: Recorder[str, int] = Recorder()
    call = recorder.called("a", "x", "first")
    recorder.returned(call, 1)
    with pytest.raises(KeyError):
        recorder.returned(call, 1)
    with pytest.raises(KeyError):
        recorder.refused(call)
