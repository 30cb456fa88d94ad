"""A State with lazy imports behaves as it would without them."""

import sys

import pytest

from tests.unit.core.release.test_rules import project
from wraft.core import Node

__all__ = ["project"]

pytestmark = pytest.mark.skipif(sys.version_info < (3, 15), reason="new in Python 3.15")

SPELLINGS = [
    ("lazy from .rules import TAGS", "TAGS"),
    ("lazy from . import rules", "rules.TAGS"),
    ("lazy from .tools import TAGS", "TAGS"),
    ("lazy import PACKAGE.rules", "PACKAGE.rules.TAGS"),
    ("__lazy_modules__ = ['PACKAGE.rules']\nfrom PACKAGE.rules import TAGS", "TAGS"),
    ("__lazy_modules__ = ['PACKAGE.rules']\nimport PACKAGE.rules as rules", "rules.TAGS"),
]
MODULES = {"rules": "TAGS = [1]", "tools": "lazy from .rules import TAGS"}


async def rows_after_two_sales(node):
    for _ in range(2):
        await node.propose(type(node.state).sell())
    return await node.read(lambda shop: shop.rows)


@pytest.mark.parametrize("top, name", SPELLINGS)
async def test_a_global_that_a_command_stores_is_changed_once(project, top, name):
    shop = project.shop(top, f"self.rows.setdefault('a', {name}).append(2)", **MODULES)
    async with Node(shop(), draft=False) as node:
        assert await rows_after_two_sales(node) == {"a": [1, 2, 2]}


@pytest.mark.parametrize("top, name", SPELLINGS)
async def test_a_deployment_does_not_reach_a_running_member(project, tmp_path, top, name):
    shop = project.shop(top, f"self.rows['a'] = list({name})", **MODULES)
    async with Node(shop(), draft=False) as node:
        [rules] = tmp_path.glob("*/rules.py")
        rules.write_text("TAGS = [2, 2]")
        assert await rows_after_two_sales(node) == {"a": [1]}


def test_a_lazy_import_that_the_state_does_not_use_stays_lazy(project):
    shop = project.shop("lazy from . import rules, tools", "rules.TAGS", **MODULES)
    Node(shop(), draft=False)
    package = shop.__module__.partition(".")[0]
    assert [f"{package}.{name}" in sys.modules for name in MODULES] == [True, False]
