"""Bugs that the simulation of the whole product must find."""

from tests.mutants.planting import Mutant

_BUGS = {
    "nothing saved is lost": ("web/_shell/ui/menu.py", "if self._keep_copy() and", "if"),
    "nothing typed vanishes": (
        "core/_driver/requests/durable_queue.py",
        "in sorted(self._storage.items()):",
        "in ():",
    ),
    "private": ("web/_shell/ui/overview.py", "kind_of_file(text),", "Kind.KEPT,"),
    "a copy is complete": (
        "web/_shell/session/presenter.py",
        "save_file(self.room.salvage",
        (
            "save_file(lambda: "
            "type(own := self.node.host.contents)(self.page.make_state(), own.timeline)"
        ),
    ),
}
"""For each promise, a bug that breaks it: the file, the right code and the wrong code."""

MUTANTS = tuple(
    Mutant(promise, "test_random_plans_break_no_promise", *bug) for promise, bug in _BUGS.items()
)
