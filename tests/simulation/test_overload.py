"""Queueing and rejecting batches breaks no guarantee, whatever else fails."""

from unittest.mock import patch

import pytest

from wraft.core._driver.requests import throttle
from wraft.core._driver.state import apply
from wraft.core._wire.messages import Answer
from wraft.testing import PROFILES, simulate


@pytest.mark.nightly
def test_members_that_are_always_overloaded_stay_correct() -> None:
    """Simulated commands take no time, so every entry is made to count as slow."""
    with (
        patch.multiple(apply, SLOW_ENTRY_SECONDS=-1, ORDINARY_SECONDS=-1e-9),
        patch.multiple(throttle, SLOW_ENTRY_SECONDS=-1, _SAMPLE_SECONDS=0, _fitting=lambda *_: 1),
        patch.object(throttle, "Answer", wraps=Answer) as rejections,
    ):
        for seed, profile in enumerate(PROFILES.values()):
            simulate(seed, profile=profile)
    assert rejections.called
