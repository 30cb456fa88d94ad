"""The checks of a State's source refuse evident mistakes, and accept correct code."""

import re
from collections.abc import Iterator
from importlib import import_module, invalidate_caches
from itertools import count
from pathlib import Path
from textwrap import dedent
from typing import Any

import pytest

from tests.unit.core.releases import builds_in
from wraft.core import Node
from wraft.core._release.authoring import ReleaseError
from wraft.core._release.authoring.release import check_releasable
from wraft.core._release.rules import check_state
from wraft.core.errors import InvalidState
from wraft.testing import Replica
from wraft.testing import check_state as check_conformance

STATE = """
from msgspec import Struct
from wraft.core import command, query

class Shop(Struct):
    sold: int = 0
    rows: dict[str, list[int]] = {{}}

    @command
    def sell(self) -> None:
        self.sold += 1
        {body}
"""
_numbers = count()


class Project:
    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def shop(self, top: str, body: str, **modules: str) -> Any:
        package = self._folder / f"generated_rules_{next(_numbers)}"
        package.mkdir()
        state = dedent(top) + STATE.format(body=body)
        for name, text in {"__init__": "", "state": state, **modules}.items():
            (package / f"{name}.py").write_text(text.replace("PACKAGE", package.name))
        invalidate_caches()
        return import_module(f"{package.name}.state").Shop


@pytest.fixture
def project(tmp_path: Path) -> Iterator[Project]:
    with builds_in(tmp_path):
        yield Project(tmp_path)


@pytest.mark.parametrize(
    "top, body, name",
    [
        ("import os", "os.environ['LIMIT']", "os.environ"),
        ("import os as system", "system.getenv('LIMIT')", "os.getenv"),
        ("import os.path", "os.environ.get('LIMIT')", "os.environ"),
        ("import os", "getattr(os, 'environ')", "os.environ"),
        ("from os import environ as env", "env", "os.environ"),
        ("from os import *", "getenv('LIMIT')", "os.getenv"),
        ("import os\nLIMIT = int(os.getenv('LIMIT', 5))", "LIMIT", "os.getenv"),
        ("import os\ndef limit(value=os.getenv('LIMIT')): ...", "limit()", "os.getenv"),
        ("import sys", "sys.argv[1]", "sys.argv"),
        ("import os", "os.path.exists('closed')", "os.path.exists"),
        ("import io", "io.open('limit')", "open()"),
        ("FILE = None", "with FILE.open('rb') as file: ...", "open()"),
        ("import json\nFILE = None", "json.load(FILE.open())", "open()"),
        ("", "from django.conf import settings", "django.conf"),
        ("", "from django import conf", "django.conf"),
        ("", "import django.conf", "django.conf"),
        ("", "from pydantic_settings import BaseSettings", "pydantic_settings"),
        ("", "from flask import current_app", "flask.current_app"),
        ("import configparser", "configparser.ConfigParser()", "configparser"),
        ("import json", "json.load(open('settings.json'))", "open()"),
        ("from pathlib import Path", "Path('limit').read_text()", "read_text()"),
        ("from pathlib import Path", "Path('limit').open('rb')", "open()"),
        ("from .settings import LIMIT", "LIMIT", "os.environ"),
        ("from . import settings", "settings.LIMIT", "os.environ"),
        ("from .settings import os", "os.getenv('LIMIT')", "os.getenv"),
    ],
)
def test_a_setting_is_refused(project: Project, top: str, body: str, name: str) -> None:
    shop = project.shop(top, body, settings="import os\nLIMIT = os.environ.get('LIMIT')")
    with pytest.raises(InvalidState, match=r"1 problem:\n.*\.py:\d+: Shop uses ") as raised:
        check_state(shop())
    assert f"uses {name}, " in str(raised.value)
    assert "field of the State, and change it with a command" in str(raised.value)


@pytest.mark.parametrize(
    "top, body",
    [
        ("import logging\nlog = logging.getLogger(__name__)", "log.info('sold')"),
        ("from logging import getLogger as get_logger\nlog = get_logger(__name__)", "log"),
        ("", "import structlog; structlog.get_logger(__name__).bind(module=__name__)"),
        ("import logging, os\nlog = logging.getLogger(os.getenv('APP'))", "log"),
        ("import logging, os", "logging.info('sold on %s', os.getenv('HOST'))"),
        ("import os\nSERVER = os.getenv('SERVER')", "os.path.join('a', 'b')"),
        ("from .environ import LIMIT", "LIMIT"),
        ("", "'os.environ, importlib and __file__ are only words here'.split()"),
        ("", "self.open()"),
        ("def open(shop): ...", "open(self)"),
        ("import logging, os\nlog = logging.LoggerAdapter(None, {'at': os.getenv('HOST')})", "log"),
    ],
)
def test_loggers_and_unrelated_code_are_allowed(project: Project, top: str, body: str) -> None:
    check_state(project.shop(top, body, environ="LIMIT = 5")())


def test_the_error_names_the_line_that_the_state_uses(project: Project) -> None:
    shop = project.shop("import os\nSERVER = os.getenv('A')\nLIMIT = os.getenv('B')", "LIMIT")
    with pytest.raises(InvalidState, match=r"state\.py:3: "):
        check_state(shop())


def test_members_and_test_tools_refuse_it_but_a_draft_does_not(project: Project) -> None:
    shop = project.shop("import os", "os.getenv('LIMIT')")
    with pytest.raises(InvalidState, match=r"os\.getenv"):
        Node(shop(), draft=False)
    with pytest.raises(InvalidState, match=r"os\.getenv"):
        Replica(shop())
    with pytest.raises((InvalidState, AssertionError), match=r"os\.getenv"):
        check_conformance(shop, shop.sell())
    Node(shop())


def test_a_state_with_its_own_snapshot_may_read_files_only_outside_of_commands(
    project: Project,
) -> None:
    methods = """
    def snapshot(self) -> bytes: return b""
    def restore(self, data: bytes) -> None: open("scratch").read()"""
    check_state(project.shop("", f"pass{methods}")())
    with pytest.raises(InvalidState, match=r"uses open\(\)"):
        check_state(project.shop("", f"open('limit').read(){methods}")())


@pytest.mark.parametrize(
    "top, body, name",
    [
        ("from time import *", "time()", "time.time"),
        ("from random import *", "randint(1, 6)", "random.randint"),
        ("from random import *", "Random()", "random.Random"),
        ("from datetime import *", "datetime.now()", "datetime.datetime.now"),
        ("from uuid import *\nfrom math import *", "uuid4()", "uuid.uuid4"),
        ("import time", "getattr(time, 'time')()", "time.time"),
        ("from .tools import time", "time.time()", "time.time"),
        ("from . import tools", "tools.time.time()", "time.time"),
        ("from .tools import *", "time.time()", "time.time"),
        ("from .tools import *", "now()", "time.time"),
        ("from .tools import now as today", "today()", "time.time"),
        (
            "try:\n    import time\nexcept ImportError:\n    import os as time",
            "time.time()",
            "time.time",
        ),
    ],
)
def test_a_clock_is_refused_however_it_is_imported(project, top, body, name):
    shop = project.shop(top, body, tools="import time\ndef now(): return time.time()")
    with pytest.raises(InvalidState, match=rf"1 problem:\n.*\.py:\d+: Shop uses {name},"):
        check_state(shop())


@pytest.mark.parametrize(
    "top, body, name",
    [
        ("import time\nt = time", "t.time()", "the module time"),
        ("import time", "t = time; t.time()", "the module time"),
        ("import time", "getattr(time, 'ti' + 'me')()", "the module time"),
        ("import random\nTOOLS = [random]", "TOOLS[0].gauss()", "the module random"),
        ("import time", "time.mktime(time.gmtime(0))", "time.mktime"),
        ("import time", "time.localtime(0)", "time.localtime"),
        ("import time", "time.timezone", "time.timezone"),
        ("import time", "read = time.gmtime; read()", "time.gmtime"),
        ("from time import *", "tzname", "time.tzname"),
        ("import uuid", "uuid.getnode()", "uuid.getnode"),
        ("import random", "random.seed(1)", "random.seed"),
        ("import datetime\nD = datetime.datetime", "D.now()", ".now()"),
        ("from datetime import date", "type(date.min).today()", ".today()"),
        ("from datetime import datetime", "datetime(2020, 1, 1).astimezone()", ".astimezone()"),
        ("import time\nSTART = time.time_ns()", "START", "time.time_ns"),
        ("import uuid\nclass Code:\n    text = uuid.uuid4().hex", "Code.text", "uuid.uuid4"),
    ],
)
def test_whatever_may_reach_a_clock_is_refused_in_new_code(project, top, body, name):
    shop, error = project.shop(top, body), rf"1 problem:\n.*\.py:\d+: Shop uses {re.escape(name)}"
    with pytest.raises(InvalidState, match=error):
        Node(shop())
    with pytest.raises(ReleaseError, match=error):
        check_releasable(shop)


@pytest.mark.parametrize(
    "top, body",
    [
        ("import time", "time.strftime('%Y', time.gmtime(5)); time.strptime('1', '%d')"),
        ("import uuid", "uuid.uuid5(uuid.NAMESPACE_DNS, 'a'), uuid.UUID(int=1)"),
        ("from datetime import UTC, datetime", "datetime.fromtimestamp(1, UTC).astimezone(UTC)"),
        ("class Day:\n    def today(self): ...", "Day().today()"),
        ("from time import *", "len(self.rows)"),
        ("from time import *", "time = 5; gmtime(time)"),
        ("from time import *\ndef time(): return 5", "time()"),
        ("from time import *\nTIMES = [time for time in (1, 2)]", "TIMES"),
        ("from time import *\nclass Lap:\n    time: float = 0", "Lap().time"),
        ("from random import *\nfrom .tools import *", "choice()"),
        ("from random import *", "Random(1).random()"),
        ("from os import *", "environ = {}; environ.get('a')"),
    ],
)
def test_a_name_that_hides_a_forbidden_one_is_allowed(project, top, body):
    check_releasable(project.shop(top, body, tools="def choice(): return 5"))


HELPERS = """
import copy, heapq, itertools
from collections import Counter
from functools import cache
from typing import ClassVar
from . import tables
USED, LIMITS, IDS, total = set(), {"adult": [1]}, itertools.count(), 0
def take(items): return items.pop()
def ordered(items):
    items = list(items)
    items.sort()
    return items
def count():
    global total
    total += 1
def remember(item, seen=[]): seen.append(item)
class Till:
    sales: ClassVar[list[int]] = []
    def ring(self): self.sales.append(1)
"""
QUERY = """pass
    @property
    def first(self): return self.rows["a"]
    @property
    def keys(self): return list(self.rows)
    def row(self, key): return self.rows.setdefault(key, [])
    @query
    def look(self) -> None:
        """


def shop_with_query(project, body):
    return project.shop(HELPERS, QUERY + body.replace("\n", "\n        "), tables="SEEN = []")


@pytest.mark.parametrize(
    "body",
    [
        "return self.rows.pop('a', None)",
        "self.sold += 1",
        "del self.rows['a']",
        "self.rows['a'] = []",
        "self.rows['a'].sort()",
        "self.rows.get('a', []).append(1)",
        "row = self.rows['a']; row.reverse()",
        "row = self.rows['a']; row += [1]",
        "for key, row in self.rows.items(): row.clear()",
        "for n, row in enumerate(sorted(self.rows.values())): row[0] = n",
        "[row.pop() for row in self.rows.values()]",
        "dict(self.rows)['a'].append(1)",
        "if row := self.rows.get('a'): row.pop()",
        "heapq.heappop(self.rows['a'])",
        "take(self.rows['a'])",
        "take(items=self.first)",
        "len(self.row('a'))",
    ],
)
def test_a_query_that_modifies_the_state_is_refused(project, body):
    shop = shop_with_query(project, body)
    error = r"1 problem:\n.*state\.py:\d+: a query of Shop modifies self\.(rows|sold),"
    for is_draft in False, True:
        with pytest.raises(InvalidState, match=error):
            Node(shop(), draft=is_draft)
    with pytest.raises(ReleaseError, match=error):
        check_releasable(shop)


@pytest.mark.parametrize(
    "body",
    [
        "row = list(self.rows['a']); row.sort()",
        "row = self.rows['a']; row = row[:]; row.pop()",
        "row = self.rows['a'] + [1]; row.pop()",
        "rows = self.rows.copy(); rows.pop('a'); rows['b'] = []; rows['b'].append(1)",
        "rows = {key: list(row) for key, row in self.rows.items()}; rows['a'].pop()",
        "rows = [row for row in self.rows.values()]; rows.sort(); del rows[5:]",
        "trial = copy.deepcopy(self); trial.sold += 1; trial.row('a').pop()",
        "trial = copy.copy(self); trial.sold += 1; trial.rows = {}; trial.rows['a'] = []",
        "sold = self.sold; sold += 1",
        "self.keys.sort()",
        "ordered(self.first).pop()",
        "take(sorted(self.first))",
        "counts = Counter(self.first); counts.update(self.first)",
        "found = {}\nfor key, row in self.rows.items(): found.setdefault(key, []).extend(row)",
        "new = [[], []]\nfor mine, row in zip(new, self.rows.values()): mine.extend(row)",
        "row = []\nif self.sold:\n    row = self.first\n    return\nrow.append(1)",
        "for row in self.rows.values(): pass\nrow = []\nrow.append(1)",
        "todo = [self.first]\nwhile todo: todo.pop()",
        "heap = self.first.copy(); heapq.heapify(heap)",
        "row = self.first\nif self.sold: row = list(row)\nif self.sold: row.sort()",
    ],
)
def test_a_query_may_modify_a_copy(project, body):
    check_releasable(shop_with_query(project, body))


def test_a_state_with_its_own_snapshot_may_fill_a_cache_in_a_query(project):
    methods = """
    def snapshot(self) -> bytes: return bytes(self.sold)
    def restore(self, data: bytes) -> None: self.sold = len(data)"""
    check_state(project.shop(HELPERS, f"{QUERY}self.rows['a'] = []{methods}", tables="")())
    with pytest.raises(InvalidState, match=r"modifies self\.sold"):
        check_state(project.shop(HELPERS, f"{QUERY}self.sold = 0{methods}", tables="")())


@pytest.mark.parametrize(
    "body, name",
    [
        ("USED.add('a')", "state.USED"),
        ("LIMITS['adult'][0] = 5", "state.LIMITS"),
        ("adult = LIMITS.get('adult'); adult.append(5)", "state.LIMITS"),
        ("take(LIMITS['adult'])", "state.LIMITS"),
        ("self.sold = next(IDS)", "state.IDS"),
        ("count()", "total"),
        ("tables.SEEN.append(1)", "tables.SEEN"),
        ("tables.SEEN = []", "tables"),
        ("Till.sales.append(1)", "Till.sales"),
        ("Till().ring()", "Till.sales"),
        ("remember(1)", "the default of `seen`"),
    ],
)
def test_a_command_that_modifies_a_global_cannot_be_released(project, body, name):
    shop = project.shop(HELPERS, body, tables="SEEN = []")
    with pytest.raises(ReleaseError, match=rf"state\.py:\d+: a command of Shop modifies .*{name},"):
        check_releasable(shop)


@pytest.mark.parametrize(
    "body",
    [
        "USED = set(); USED.add('a')",
        "limits = dict(LIMITS); limits.pop('adult')",
        "copy.deepcopy(LIMITS)['adult'].append(5)",
        "self.rows.update(copy.deepcopy(LIMITS))",
        "ordered(tables.SEEN).append(1)",
        "next(iter(LIMITS))",
        "remember(1, self.rows['a'])",
        "LIMITS['adult'].count(1)",
    ],
)
def test_a_command_may_read_and_copy_a_global(project, body):
    check_releasable(project.shop(HELPERS, body, tables="SEEN = []"))
