import pytest

from wraft.core import name_of
from wraft.core._types import (
    MAX_GENERATION_LEAP,
    MAX_TERM_LEAP,
    generation_of,
    is_plausible_term,
    next_generation,
)

GENERATION = 2**52


@pytest.mark.parametrize(
    "node_id, name",
    [
        ("db1-9c81d2e0", "db1"),
        ("db-1-00000001-9c81d2e0", "db-1-00000001"),
        ("9c81d2e09c81d2e0", ""),
        ("node-1", ""),
        ("-9c81d2e0", ""),
        ("", ""),
    ],
)
def test_an_id_that_ends_with_8_digits_begins_with_a_name(node_id: str, name: str) -> None:
    assert name_of(node_id) == name


@pytest.mark.parametrize("term", [0, 7, GENERATION - 1, GENERATION, GENERATION + 7])
def test_the_upper_bits_of_a_term_are_its_generation(term: int) -> None:
    assert generation_of(next_generation(term)) == generation_of(term) + 1
    assert generation_of(next_generation(term) - 1) == generation_of(term)


@pytest.mark.parametrize(
    "term,own,credible",
    [
        (MAX_TERM_LEAP, 0, True),
        (MAX_TERM_LEAP + 1, 0, False),
        (3 * GENERATION + MAX_TERM_LEAP, 5, True),
        (3 * GENERATION + MAX_TERM_LEAP + 1, 5, False),
        ((MAX_GENERATION_LEAP + 1) * GENERATION, 0, False),
        (0, 2**60, True),
    ],
)
def test_a_term_is_credible_if_elections_and_recoveries_can_reach_it(
    term: int, own: int, *, credible: bool
) -> None:
    assert is_plausible_term(term, own) == credible
