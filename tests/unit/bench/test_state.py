import msgspec
import pytest

from bench.member_reports import MAX_REPORTS, Report, store_report
from bench.plan import MIN_COMMAND
from bench.state import KEYS, MAX_VALUE, BenchState, value_length
from tests.unit.bench.reports import make_report
from wraft.core import Context, Refused


@pytest.mark.parametrize("key, value", [(-1, "x"), (KEYS, "x"), (0, "x" * (MAX_VALUE + 1))])
def test_a_key_or_value_out_of_bounds_is_refused_and_changes_nothing(key: int, value: str) -> None:
    state = BenchState()
    state.put(Context(), 1, "x")
    before = msgspec.msgpack.encode(state)
    with pytest.raises(Refused, match=r"0 to 63|16384 characters"):
        state.put(Context(), key, value)
    assert msgspec.msgpack.encode(state) == before


@pytest.mark.parametrize("size", [MIN_COMMAND, 53, 60, 128, 278, 1024, MAX_VALUE])
def test_a_command_has_the_requested_size(size: int) -> None:
    assert len(msgspec.msgpack.encode(BenchState.put(KEYS - 1, "x" * value_length(size)))) == size


def test_a_new_report_replaces_the_members_last_one() -> None:
    state = BenchState()
    for report in (make_report("a"), make_report("b"), make_report("a", term=3)):
        state.report(Context(), report)
    assert list(state.reports) == ["b", "a"]
    assert state.reports["a"].term == 3


def test_with_too_many_members_the_oldest_report_is_deleted() -> None:
    reports: dict[str, Report] = {}
    for number in range(MAX_REPORTS):
        store_report(reports, make_report(f"m{number}"))
    store_report(reports, make_report("m0", term=9))
    store_report(reports, make_report("new"))
    assert len(reports) == MAX_REPORTS
    assert "m1" not in reports
    assert reports["m0"].term == 9
