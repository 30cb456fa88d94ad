"""What the user learns about the storage that is left."""

import pytest

from wraft.storage.localstorage import QUOTA
from wraft.web.administration.panel import storage_warning
from wraft.web.storage.storage_manager import StorageEstimate

MB, GB = 1024**2, 1024**3


@pytest.mark.parametrize(
    "space, warned", [(None, False), (QUOTA // 10, False), (QUOTA // 10 - 1, True), (-5, True)]
)
def test_local_storage_that_is_almost_full_is_a_warning(space: int | None, warned: bool) -> None:
    warning = storage_warning(StorageEstimate(), local_space=space)
    assert ("local storage for this site is almost full" in warning) is warned
    assert "-" not in warning


@pytest.mark.parametrize(
    "usage, quota, warned",
    [
        (10 * GB - 101 * MB, 10 * GB, False),
        (10 * GB - 99 * MB, 10 * GB, True),
        (89 * MB, 100 * MB, False),
        (91 * MB, 100 * MB, True),
        (120 * MB, 100 * MB, True),
    ],
)
def test_a_quota_that_is_almost_used_up_is_a_warning(usage: int, quota: int, warned: bool) -> None:
    warning = storage_warning(StorageEstimate(None, usage, quota), local_space=None)
    assert ("storage for this site is almost full" in warning) is warned
    assert "-" not in warning
