"""Runs a State's code a second time, and reports why another member's result would differ."""

from collections.abc import Callable, Iterable
from copy import deepcopy
from typing import Any

from wraft.core._protection.determinism.set_order import other_order
from wraft.core._protection.determinism.watch import Watch
from wraft.core._values.equality import difference


def check_migrate(kind: Any, data: object, version: int) -> str | None:
    """Return why `kind.migrate` would convert this data differently on two members, or None."""

    def run() -> object:
        try:
            return kind.migrate(deepcopy(data), version)
        except Exception as error:  # noqa: BLE001 - failing on every member is deterministic
            return type(error).__name__

    with Watch(kind) as watch:
        first = run()
    return watch.error or check_repeatable(lambda: difference(first, run(), "data"), watch)


def check_repeatable(again: Callable[[], str | None], watch: Watch) -> str | None:
    """Return why a second member would diverge, or None.

    :param again: applies the entry to a fresh copy, and returns how that copy differs
    """
    with other_order(watch) as places:
        is_same = not again()
    # A restored set may already be in a different order. If that order is the exact reverse, the
    # run above recreated the original order, and only the next run will differ.
    if is_same and not places:
        return None
    if found := again():
        is_reproducible = again() == found
        if is_reproducible and (error := _blame(again, watch, places, found)):
            return error
        return (
            f"{found} on a member that applies the same command after a restart. A command must "
            "depend only on the fields, its arguments and its context, and two fields must not "
            "share a list or another object that changes"
        )
    if is_same:
        # Likewise, recompiling the code may have reversed a set literal.
        with other_order(watch, only=""):
            found = again()
        return _blame(again, watch, places, found) if found else None
    return _blame(again, watch, places, None)


def _blame(
    again: Callable[[], str | None], watch: Watch, places: Iterable[str], usual: str | None
) -> str | None:
    """Return the error for the first place whose reversal has another outcome than `usual`."""
    for place in places:
        with other_order(watch, only=place):
            if (found := again()) != usual:
                return _set_order_error(place, usual or found or "")
    return None


def _set_order_error(place: str, found: str) -> str:
    return (
        f"{place} depends on the order of a set, which differs between members: {found} in another "
        "order. Use sorted(...), or keep the items in a list or a dict"
    )
