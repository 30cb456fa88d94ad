"""A step of a hook is judged by what it does, however its condition is written."""

import pytest

from tests.unit.core.test_releasing import author
from wraft.core.unstable import ReleaseError

__all__ = ["author"]

SHOP = """
from msgspec import Struct
from wraft.core import command

OLD = {{1}}
NAMES = {{"todo": "open"}}

class Shop(Struct):
    price: int = 0
    {field}

    @command
    def sell(self, price: int) -> {result}: ...
"""
HOOK = """
    @staticmethod
    def {name}(data, version):
        {body}
        return data
"""
TO_CENTS = "data['price'] *= 100"


def shop(field="", result="int", **hooks):
    methods = (HOOK.format(name=name, body=body) for name, body in hooks.items())
    return SHOP.format(field=field, result=result) + "".join(methods)


@pytest.fixture
def at_release_2(author):
    author.release(shop())
    author.release(shop("note: str = ''"))
    return author


@pytest.mark.parametrize("hook", ["migrate", "migrate_command"])
@pytest.mark.parametrize(
    "body",
    [
        f"if version in (1,): {TO_CENTS}",
        f"if version == 1: {TO_CENTS}",
        f"if version in OLD: {TO_CENTS}",
        f"if 2 > version: {TO_CENTS}",
        f"if version == 2: {TO_CENTS}",
        f"match version:\n            case 1: {TO_CENTS}",
        f"if version >= 2: return data\n        {TO_CENTS}",
        "data['price'] *= {1: 100}.get(version, 1)",
    ],
)
def test_a_step_that_skips_a_release_is_refused(at_release_2, hook, body):
    error = rf"Shop\.{hook} skips a release: .*price is 1(00)?, but 1(00)? .*`if version < 3:`"
    with pytest.raises(ReleaseError, match=error):
        at_release_2.release(shop("note: str = ''", **{hook: body}))
    advised = shop("note: str = ''", **{hook: f"if version < 3: {TO_CENTS}"})
    assert at_release_2.release(advised).startswith("made release 3")


@pytest.mark.parametrize("version", [1, 2])
@pytest.mark.parametrize(
    "step",
    [
        "data['note'] = 'open' if data['note'] == 'todo' else data['note']",
        "data['note'] = NAMES.get(data['note'], data['note'])",
        "data['note'] = data['note'].lower()",
        "data['note'] = data['note'].strip()",
        "data['note'] = data['note'].removeprefix('#')",
        "data['price'] = max(0, data['price'])",
        "data['price'] = data['price'] - (data['price'] == 4711)",
    ],
)
def test_so_is_one_that_changes_only_some_values(author, version, step):
    author.release(shop("note: str = ''"))
    author.release(shop("note: str = ''; extra: int = 0"))
    with pytest.raises(ReleaseError, match="migrate skips a release"):
        author.release(
            shop("note: str = ''; extra: int = 0", migrate=f"if version == {version}: {step}")
        )
    advised = shop("note: str = ''; extra: int = 0", migrate=f"if version < 3: {step}")
    assert author.release(advised).startswith("made release 3")


def test_a_release_that_was_never_deployed_can_be_discarded_instead(at_release_2):
    source = shop(migrate=f"if version in (1,): {TO_CENTS}")
    assert "made release 2" in at_release_2.release(source, discard="r2_*")


def test_a_wrong_step_is_corrected_together_with_what_it_has_converted(author):
    author.release(shop())
    author.release(shop(migrate="if version < 2: data['price'] *= 10"))
    step = f"if version < 2: {TO_CENTS}"
    with pytest.raises(ReleaseError, match="repair what that has converted"):
        author.release(shop(migrate=step))
    repair = "if version == 2: data['price'] *= 10"
    assert "made release 3" in author.release(shop(migrate=f"{step}\n        {repair}"))


def test_a_step_may_correct_what_only_some_old_data_needs(author):
    step = f"if version < 2: {TO_CENTS}"
    author.release(shop())
    author.release(shop(migrate=step))
    correction = "if version in (1,) and data['price'] is None: data['price'] = 0"
    assert "made release 3" in author.release(shop(migrate=f"{correction}\n        {step}"))


def test_a_changed_default_and_a_restored_field_are_no_skipped_step(author):
    author.release(shop("note: str = ''"))
    author.release(shop("tax: int = 7", migrate="if version < 2: del data['note']"))
    restored = shop("tax: int = 19; note: str = ''", migrate="if version == 2: data['note'] = ''")
    assert "made release 3" in author.release(restored)
