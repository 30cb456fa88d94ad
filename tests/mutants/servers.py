"""Bugs that break the guarantees of servers, their clients and tokens, and transports."""

from tests.mutants.planting import Mutant

MUTANTS: tuple[Mutant, ...] = ()
