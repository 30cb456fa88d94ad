"""The journal of a survivor after a recovery, for the tests of the invariants."""

from msgspec.structs import replace

from tests.unit.testing.invariants.support import ABC, entry
from wraft.core._consensus.configuration import Configuration, encode_configuration
from wraft.core._types import CONFIGURATION, next_generation
from wraft.core._wire.records import Step
from wraft.testing._invariants.base import Durable

NEW = next_generation(1)
"""The first term of the second generation."""

ALONE = replace(ABC, voters=("a",), tombstones=("b", "c"), change="recovered")


def recovered(configuration: Configuration = ALONE) -> Durable:
    """The journal of "a": two entries of term 1, and the configuration of the recovery."""
    state = Durable("a")
    first = entry(1, 1, encode_configuration(ABC), CONFIGURATION)
    last = entry(3, NEW, encode_configuration(configuration), CONFIGURATION)
    state.add(Step(2, NEW, "a", 0, (first, entry(2, 1), last)))
    return state
