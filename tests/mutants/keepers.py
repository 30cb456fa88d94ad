"""Bugs that break the guarantees of the algorithm, keepers and their server."""

from tests.mutants.planting import Mutant

MUTANTS: tuple[Mutant, ...] = (
    Mutant(
        "a keeper votes for a stale log",
        "test_a_keeper_refuses_a_stale_log_and_keeps_its_term",
        "core/keeper.py",
        " and theirs >= (state.last_term, state.last_index)",
        "",
    ),
)
