"""Pending commands omit default arguments, so a release must not change what they mean."""

from typing import Any

import pytest
from msgspec import Struct

from wraft.core import Context, command
from wraft.core._release.authoring import ReleaseError
from wraft.core._release.authoring.compatibility import Loaded, check_migration


class Singles(Struct):
    sold: int = 0

    @command
    def sell(self, _context: Context, count: int = 1) -> None:
        self.sold += count


class Dozens(Singles):
    @command
    def sell(self, _context: Context, count: int = 12) -> None:
        self.sold += count


class Converting(Dozens):
    @staticmethod
    def migrate_command(call: dict[str, Any], version: int) -> dict[str, Any]:
        if version < 2:
            call.setdefault("count", 1)
        return call


class AlwaysConverting(Dozens):
    @staticmethod
    def migrate_command(call: dict[str, Any], _version: int) -> dict[str, Any]:
        return {"count": 1} | call


def test_a_changed_default_is_released_only_with_a_conversion() -> None:
    earlier = [Loaded(1, Singles())]
    with pytest.raises(ReleaseError, match=r"setdefault\('count', 1\)"):
        check_migration(earlier, Loaded(2, Dozens()), print)
    check_migration(earlier, Loaded(2, Converting()), print)


def test_a_conversion_must_leave_the_commands_of_its_own_release_alone() -> None:
    with pytest.raises(ReleaseError, match=r"convert data again.*`if version < 2:`"):
        check_migration([Loaded(1, Singles())], Loaded(2, AlwaysConverting()), print)
