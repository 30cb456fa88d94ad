"""The advice for a change that is already released must leave the data of later releases alone."""

import re
from enum import Enum

import pytest
from msgspec import Struct

from wraft.core import command
from wraft.core._release.authoring.compatibility import Loaded, check_migration
from wraft.core.unstable import ReleaseError


class Status(Enum):
    PAID = 2


class Stage(Enum):
    CANCELLED = 2
    SETTLED = 4


def state_with(**fields):
    class Base(Struct):
        @command
        def clear(self) -> None: ...

    namespace = {"__annotations__": {name: kind | None for name, kind in fields.items()}}
    return type("Shop", (Base,), namespace | dict.fromkeys(fields))


def command_with(kind, default):
    class Shop(Struct):
        @command
        def put(self, value: kind = default) -> None: ...

    return Shop


CHANGES = {
    "a renamed field": (state_with(sold=int), state_with(counts=int)),
    "a stored number of an enum": (state_with(value=Status), state_with(value=Stage)),
    "a list that became a set": (state_with(value=list[int]), state_with(value=set[int])),
    "a parameter's type": (command_with(int | None, None), command_with(str | None, None)),
    "a parameter's default": (command_with(int, 1), command_with(int, 12)),
    "an argument's number": (command_with(Status | None, None), command_with(Stage | None, None)),
}


def advised_condition(*kinds, is_saved=False):
    *earlier, latest = (Loaded(number, kind()) for number, kind in enumerate(kinds, 1))
    with pytest.raises(ReleaseError) as refusal:
        check_migration(earlier, latest, print, is_saved=is_saved)
    return re.search(r"if (version \S+ \d)", str(refusal.value))[1]


@pytest.mark.parametrize("change", CHANGES)
def test_the_advice_covers_only_the_releases_before_the_change(change):
    old, new = CHANGES[change]
    assert advised_condition(old, old, new) == "version < 3"
    assert advised_condition(old, new, new) == "version == 1"
    assert advised_condition(old, new, is_saved=True) == "version == 1"


def test_following_the_advice_is_accepted():
    old, new = CHANGES["a stored number of an enum"]

    class Shop(new):
        @staticmethod
        def migrate(data, version):
            if version == 1 and data["value"] == Status.PAID.value:
                data["value"] = Stage.SETTLED.value
            return data

    warnings = []
    check_migration([Loaded(1, old()), Loaded(2, new())], Loaded(3, Shop()), warnings.append)
    [warning] = warnings  # Release 2 has already taken the old number for CANCELLED.
    assert "Shop.value is 4, but 2 if it has passed through release 2" in warning
