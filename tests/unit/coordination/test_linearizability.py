"""Programs that count at the same time, while leaders are cut off, see one counter."""

from __future__ import annotations

import asyncio

from tests.unit.coordination.client.members import three
from tests.unit.coordination.workload import (
    OPERATIONS,
    cut_off_leaders,
    newest_term,
    use,
)
from wraft.testing.linearizability import Recorder, Result, check
from wraft.testing.linearizability._models import CounterModel


async def test_the_calls_of_all_programs_are_linearizable() -> None:
    recorder: Recorder[int, int] = Recorder()
    async with three() as members:
        first_term = newest_term(members)
        faults = asyncio.create_task(cut_off_leaders(members))
        async with asyncio.TaskGroup() as tasks:
            for number in range(6):
                program = members.program(number % 3)
                tasks.create_task(use(f"program {number}", program, recorder))
        faults.cancel()
        assert newest_term(members) > first_term, "no leader was cut off"
    verdict = check(CounterModel(), recorder.operations)
    assert verdict.result is Result.LINEARIZABLE, verdict
    assert len(recorder.operations) > 2 * OPERATIONS
