"""Three windows with one list: what they show, and what happens when some of them end."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING

import pytest
from playwright.sync_api import expect

from tests.browser.cluster.window import Window
from tests.browser.site import Site, build_todo, serve

if TYPE_CHECKING:
    from tests.browser.cluster.conftest import Cluster


@pytest.fixture(scope="module")
def served() -> Iterator[Site]:
    """The quick tier runs this module, and should not wait for the other apps to be built."""
    with serve(build_todo()) as site:
        yield site


@pytest.fixture
def cluster(shared_cluster: Cluster) -> Cluster:
    """One cluster for all tests: forming it takes longer than most of them."""
    return shared_cluster


@pytest.mark.parametrize(
    "end",
    [
        pytest.param(Window.close, marks=pytest.mark.slow),
        pytest.param(Window.kill, marks=pytest.mark.both),
    ],
    ids=["close", "kill"],
)
def test_the_cluster_continues_without_the_leader_which_catches_up_later(
    cluster: Cluster, end: Callable[[Window], None], say: Callable[[str], None]
) -> None:
    old, *others = cluster.by_role()
    others[0].add("before")
    end(old)
    since = time.monotonic()
    leader = cluster.wait_for_leader(others)
    say(f"a new leader {time.monotonic() - since:.2f} s after the old one ended")
    others[0].add("without it")
    others[1].add("still without it")
    old.open(cluster.fragment)
    old.wait_for("running")
    old.expect_titles("before", "without it", "still without it")
    old.add("back again")
    leader.expect_titles("before", "without it", "still without it", "back again")


@pytest.mark.slow
@pytest.mark.both
def test_the_list_survives_when_all_windows_are_closed(cluster: Cluster) -> None:
    titles = [f"before {number}" for number in range(3)]
    for window, title in zip(cluster.windows, titles, strict=True):
        window.add(title)
    first, *others = cluster.windows
    first.expect_titles(*titles)
    first.wait_until_stored()  # The others are a majority without it.
    for window in cluster.windows:
        window.close()
    first.open(cluster.fragment)
    first.wait_for("running")
    expect(first.items.first).to_have_text("before 0")  # alone, it shows the committed entries
    for window in others:
        window.open(cluster.fragment)
    for window in cluster.windows:
        window.wait_for("running")
        window.expect_titles(*titles)
        window.expect_fault_tolerance()
    others[0].add("after")
    first.expect_titles(*titles, "after")


@pytest.mark.slow
def test_reloads_during_writes_neither_lose_nor_repeat_items(cluster: Cluster) -> None:
    writer, other, _ = cluster.windows
    acknowledged: set[str] = set()
    for turn in range(3):
        for number in range(8):
            writer.type(f"{turn}.{number}")
        acknowledged.update(writer.acknowledged)
        writer.reload()
        writer.wait_for("running")
        writer.expect_fault_tolerance()
    expect(writer.pending).to_have_count(0)  # Otherwise they could be applied after the last item.
    other.add("end")
    for window in cluster.windows:
        expect(window.items.last).to_have_text("end")
    titles, *others = (window.titles for window in cluster.windows)
    assert others == [titles, titles]
    assert acknowledged <= set(titles)
    assert len(set(titles)) == len(titles)
