import csv
from datetime import UTC, datetime

import msgspec
import pytest

from bench.load.runner import Runner
from bench.measurement.result import COLUMNS, Result
from bench.plan import Plan
from tests.unit.bench.members import alone

# A member that is alone answers immediately, so the load would run until a virtual clock moved.
pytestmark = pytest.mark.real_clock


@pytest.fixture
async def result() -> Result:
    async with alone() as member:
        now = datetime(2026, 11, 26, 5, 0, tzinfo=UTC)
        runner = Runner(member.window, utc_now=lambda: now)
        plan = Plan(outstanding=3, seconds=0.6, warm_up=0.1, reads=0.5)
        runner.start(plan, member.results.append)
        return await member.result()


async def test_a_result_can_be_read_from_its_json(result: Result) -> None:
    text = result.to_json()
    assert msgspec.json.decode(text, type=Result) == result
    assert result.started == "2026-11-26T05:00:00.000+00:00"
    assert "\n" in text, "it is indented"


async def test_the_csv_has_a_row_for_each_point_and_comments_for_other_fields(
    result: Result,
) -> None:
    result.ended = "an error:\nwith two lines\n"
    lines = result.to_csv().splitlines()
    comments = [line for line in lines if line.startswith("# ")]
    header, *rows = list(csv.reader(line for line in lines if not line.startswith("# ")))
    assert tuple(header) == COLUMNS
    assert [int(row[3]) for row in rows] == [point.writes for point in result.points]
    assert sum(int(row[3]) for row in rows if row[2] == "1") == result.writes.acknowledged
    assert sum(row[-1].count("phase: ") for row in rows) == 2
    names = {comment[2:].partition(":")[0] for comment in comments}
    assert names == set(Result.__struct_encode_fields__) - {"points", "marks"}
    assert "# ended: an error: with two lines" in comments
