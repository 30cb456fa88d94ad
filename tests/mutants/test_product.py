"""The simulation of the whole product finds planted bugs that lose or expose data."""

from pathlib import Path

import pytest

from tests.mutants.planting import Checkout, Mutant

BUGS = {
    "nothing saved is lost": ("web/_shell/ui/menu.py", "if self._keep_copy() and", "if"),
    "nothing typed vanishes": (
        "web/_shell/storage/pending_changes.py",
        "return found.items()",
        "return ()",
    ),
    "private": ("web/_shell/ui/overview.py", "kind_of_file(text),", "Kind.KEPT,"),
    "a copy is complete": (
        "web/_shell/session/presenter.py",
        "self.room.salvage",
        "lambda: type(own := self.node.host.contents)(self.page.make_state(), own.timeline)",
    ),
}
"""For each promise, a bug that breaks it: the file, the right code and the wrong code."""


@pytest.mark.timeout(900)
@pytest.mark.parametrize("promise", BUGS)
def test_a_random_plan_finds_a_planted_bug(
    promise: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PRODUCT_OPTIONS", "--first 0 --seeds 600")  # A failure ends the run.
    checkout = Checkout(tmp_path)
    bug = Mutant(promise, "test_random_plans_break_no_promise", *BUGS[promise])
    with checkout.planted(bug):
        _, output = checkout.pytest(f"tests/product/test_promises.py::{bug.test}")
    assert f"BROKEN: {promise}" in output
