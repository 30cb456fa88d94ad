"""Bugs that break the guarantees of storages, pages, links and viewers."""

from tests.mutants.planting import Mutant

MUTANTS: tuple[Mutant, ...] = ()
