"""A suspended window gets the writes that it missed."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.processes import frozen

if TYPE_CHECKING:
    from tests.browser.cluster.conftest import Cluster

pytestmark = pytest.mark.nightly


def test_a_suspended_leader_becomes_a_follower_when_it_continues(cluster: Cluster) -> None:
    asleep, *others = cluster.by_role()
    asleep.add("before")
    with frozen(asleep.page):
        cluster.wait_for_leader(others)
        others[0].add("meanwhile")
        expect(others[0].by_id("fault-tolerance")).to_contain_text("2 of 3")
    asleep.expect_titles("before", "meanwhile")
    asleep.add("after")
    for window in cluster.windows:
        window.expect_titles("before", "meanwhile", "after")
        window.expect_fault_tolerance()
