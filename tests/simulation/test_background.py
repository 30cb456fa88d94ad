"""Histories in which snapshots and digests finish late or fail, as they may in `wraft run`."""

import pytest
from msgspec.structs import replace

from wraft.testing import PROFILES, simulate

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("name", ["snapshots", "corruption", "upgrades", "rolling-updates"])
def test_background_work_breaks_no_invariant(name: str) -> None:
    profile = replace(PROFILES[name], background_work=0.05, snapshot_every=0.1)
    assert sum(simulate(seed, profile=profile).counts["background result"] for seed in range(5))
