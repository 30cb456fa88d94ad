"""A command that uses a clock, random numbers or I/O is refused before any command runs."""

import re
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from importlib import import_module, invalidate_caches
from itertools import count
from pathlib import Path
from typing import Any

import pytest

from tests.headless.processes import wraft
from tests.unit.core.releases import builds_in
from wraft.core import Node
from wraft.core.errors import InvalidState
from wraft.testing import Replica, check_state

SHOP = """
import random, secrets, sqlite3, time, uuid
from contextlib import closing
from datetime import UTC, date, datetime
from pathlib import Path
from random import choice
from msgspec import Struct, field
from wraft.core import NEW_ID, Context, command, query

class Order(Struct):
    id: str = field(default_factory=lambda: uuid.uuid4().hex)

def stamp():
    return time.time()

{top}

class Shop(Struct):
    orders: list[str] = []

    @command
    def order(self, {parameters}) -> None:
        self.orders.append(str({value}))

    @query
    def age(self) -> float:
        return stamp()

    @query
    def now(self) -> float:
        return time.time()

    @query
    def count(self) -> float:
        return random.random()
"""
_numbers = count()


@pytest.fixture
def folder(tmp_path: Path) -> Iterator[Path]:
    with builds_in(tmp_path):
        yield tmp_path


def shop_in(folder: Path, value: str, parameters: str = "", top: str = "") -> Any:
    name = f"generated_effects_{next(_numbers)}"
    (folder / f"{name}.py").write_text(SHOP.format(top=top, parameters=parameters, value=value))
    invalidate_caches()
    return import_module(name).Shop


def error_of(shop: Any) -> str:
    """Return the problem that a draft, a member with real data and `wraft release` all report."""
    with pytest.raises(InvalidState, match="has 1 problem:") as raised:
        Node(shop())
    problem = str(raised.value).splitlines()[1].strip()
    with pytest.raises(InvalidState, match=re.escape(problem)):
        Node(shop(), draft=False)
    refused = wraft("release", f"{shop.__module__}:Shop")
    assert refused.code == 1
    assert problem in refused.error
    return problem


@pytest.mark.parametrize(
    "value, mistake, advice",
    [
        ("uuid.uuid4()", "uuid.uuid4()", "id: str = NEW_ID"),
        ("secrets.token_hex()", "secrets.token_hex()", "id: str = NEW_ID"),
        ("Order().id", "default_factory", "id: str = NEW_ID"),
        ("time.time_ns()", "time.time_ns()", "context.now"),
        ("stamp()", "return time.time()", "context.now"),
        ("datetime.now()", "datetime.now()", "datetime.fromtimestamp(context.now, UTC)"),
        ("date.today()", "date.today()", "datetime.fromtimestamp(context.now, UTC)"),
        ("date.fromtimestamp(0)", "fromtimestamp", "datetime.fromtimestamp(context.now, UTC)"),
        ("random.random()", "random.random()", "context.random"),
        ("random.Random().random()", "random.Random()", "context.random"),
        ("self.now()", "return time.time()", "context.now"),
        ("time.gmtime()", "time.gmtime()", "context.now"),
        ("choice('ab')", "choice('ab')", "context.random"),
    ],
)
def test_the_error_names_the_line_and_a_remedy_that_works(
    folder: Path, value: str, mistake: str, advice: str
) -> None:
    problem = error_of(shop_in(folder, value))
    file, line, message = problem.split(":", 2)
    assert mistake in Path(file).read_text().splitlines()[int(line) - 1]
    assert f"`{advice}`" in message

    if "NEW_ID" in advice:
        corrected = shop_in(folder, "id", advice)
    else:
        corrected = shop_in(
            folder, advice.replace(".random", ".random.random()"), "context: Context"
        )
    check_state(corrected, corrected.order())


@pytest.mark.parametrize(
    "value, parameters",
    [
        ("secrets.compare_digest('a', 'b')", ""),
        ("uuid.uuid5(uuid.NAMESPACE_URL, 'a')", ""),
        ("order.id", "order: Order | None = None"),
        ("Order('given').id + Order(id='given').id", ""),
        ("choice", "choice: int = 1"),
        ("context.now + self.orders.count('a')", "context: Context"),
        ("time.strftime('%Y', time.gmtime(0))", ""),
        ("random.Random(1).random()", ""),
        ("datetime.fromtimestamp(0, UTC)", ""),
    ],
)
def test_deterministic_uses_of_the_same_modules_are_allowed(
    folder: Path, value: str, parameters: str
) -> None:
    Node(shop_in(folder, value, parameters)(), draft=False)


WRITES_A_ROW = """
def save():
    with closing(sqlite3.connect("orders.db")) as database, database:
        database.execute("INSERT INTO orders VALUES (1)")
"""


@pytest.mark.parametrize(
    "top, value",
    [
        (WRITES_A_ROW, "save()"),
        ("", "open('orders.txt', 'a').write('one')"),
        ("", "Path('orders.txt').write_text('one')"),
        ("", "Path('orders.txt').open('a').write('one')"),
        ("from prometheus_client import Counter\nSOLD = Counter('sold', '')", "SOLD.inc()"),
    ],
)
def test_a_side_effect_is_led_to_an_observer(folder: Path, top: str, value: str) -> None:
    shop = shop_in(folder, value, top=top)
    assert "`node.observe_applied`" in error_of(shop)
    with pytest.raises(InvalidState, match="observe_applied"):
        Replica(shop())


async def test_an_observer_writes_each_row_once(folder: Path) -> None:
    def save(command: object, result: object) -> None:
        database.execute("INSERT INTO orders VALUES (1)")

    shop = shop_in(folder, "1")
    with closing(sqlite3.connect(":memory:")) as database:
        database.execute("CREATE TABLE orders (count)")
        async with Node(shop(), draft=False) as node:
            node.observe_applied(save)
            await node.propose(shop.order())
        assert database.execute("SELECT * FROM orders").fetchall() == [(1,)]
