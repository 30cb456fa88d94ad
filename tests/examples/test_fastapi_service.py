"""Three workers of FastAPI share a setting, and run a job once."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import pytest

from tests.examples.services import Service, service
from tests.waiting import wait_until


def greetings(web: Service) -> dict[int, str]:
    """Return what each worker says that answers."""
    answers = [web.call("/") for _ in range(10)]
    return {answer["worker"]: answer["greeting"] for answer in answers}


def job(web: Service) -> int:
    """Return the worker that runs the job. Between two of them nobody does."""
    owners: list[str] = []

    def has_owner() -> bool:
        owners.extend(web.call("/clean-up")["workers"])
        return bool(owners)

    wait_until(has_owner)
    (owner,) = owners
    return int(owner.rpartition(":")[2])


@pytest.mark.slow
def test_workers_share_a_setting_and_one_of_them_runs_the_job(tmp_path: Path) -> None:
    with service("fastapi_service", tmp_path) as web:
        web.wait_until_it_works("/greeting?text=Ahoy", "PUT")
        wait_until(lambda: [*greetings(web).values()] == 3 * ["Ahoy"])

        wait_until(lambda: web.call("/clean-up")["at"] is not None)
        before, first = web.call("/clean-up")["at"], job(web)
        os.kill(first, signal.SIGKILL)
        wait_until(lambda: job(web) != first and web.call("/clean-up")["at"] > before)
        wait_until(lambda: [*greetings(web).values()] == 3 * ["Ahoy"])
