"""No release makes an old client fail on the result of a command that was applied."""

import pytest

from tests.unit.core.test_releasing import author
from wraft.core._release.authoring import release
from wraft.core.unstable import ReleaseError

__all__ = ["author"]

SHOP = """
from typing import Literal
from msgspec import Struct
from wraft.core import command, query

class Receipt(Struct):
    number: int

class Longer(Struct):
    number: int
    note: str

class Shop(Struct):
    sold: int = 0

    @command
    def clear(self) -> None: ...
"""


def shop(noun="command", **results):
    methods = (
        f"    @{noun}\n    def {name}(self) -> {kind}: ...\n" for name, kind in results.items()
    )
    return SHOP + "".join(methods)


@pytest.mark.parametrize(
    "old, new",
    [
        ("int", "Receipt"),
        ("None", "int"),
        ("int", "int | None"),
        ("Longer", "Receipt"),
        ("list[int]", "list[Receipt]"),
        ("Literal['a']", "Literal['a', 'b']"),
    ],
)
def test_a_result_that_old_clients_cannot_read_needs_another_command(author, old, new):
    author.release(shop(buy=old))
    with pytest.raises(ReleaseError, match="release 1 cannot read the new result of `buy`"):
        author.release(shop(buy=new))
    assert author.release(shop(buy=old, order=new)).startswith("made release 2")


@pytest.mark.parametrize("old, new", [("Receipt", "Longer"), ("int | None", "int")])
def test_a_result_that_they_can_read_may_change(author, old, new):
    author.release(shop(buy=old))
    assert author.release(shop(buy=new)).startswith("made release 2")


def test_the_result_of_a_query_gets_a_warning(author):
    author.release(shop("query", total="int"))
    assert "warning: clients of release 1 cannot" in author.release(shop("query", total="Receipt"))


def test_the_clients_of_every_release_count(author):
    hook = """
    @staticmethod
    def migrate_command(command, version):
        if version < 2 and command["type"] == "buy":
            return {}
        return command
"""
    author.release(shop(buy="int"))
    author.release(shop() + hook.format(None))
    with pytest.raises(ReleaseError, match="release 1 cannot read the new result of `buy`"):
        author.release(shop(order="Receipt") + hook.format({"type": "order"}))


def test_a_result_that_has_already_changed_does_not_block_later_releases(author, monkeypatch):
    author.release(shop(buy="int"))
    with monkeypatch.context() as earlier_version:
        earlier_version.setattr(release, "check_clients", lambda *_: None)
        author.release(shop(buy="Receipt"))
    assert author.release(shop(buy="Receipt", other="int")).startswith("made release 3")
