"""A window whose storage was cleared returns as a new member, in the place of the old one."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import clear_storage
from wraft.core import name_of

if TYPE_CHECKING:
    from tests.browser.cluster.conftest import Cluster


@pytest.mark.nightly
def test_a_window_with_cleared_storage_returns_to_its_place(
    cluster: Cluster, browser_name: str
) -> None:
    lost, other, _ = cluster.windows
    other.add("kept")
    old = lost.fact("node-id")
    clear_storage(lost.page, browser_name, [lost.origin])
    expect(other.by_id("fault-tolerance")).not_to_contain_text("any one may fail")
    lost.reload()
    lost.wait_for("running")
    lost.expect_titles("kept")
    for window in cluster.windows:
        window.expect_fault_tolerance()
        expect(window.by_id("members")).to_have_text("3 voters")
    new = lost.fact("node-id")
    assert new != old
    assert name_of(new) == name_of(old) != ""
