"""A query counts as read-only only if it cannot modify the State, and the usual ones do."""

import random
import sys
from collections import Counter, OrderedDict, defaultdict, deque
from contextlib import suppress
from copy import deepcopy
from importlib import import_module, invalidate_caches
from itertools import count
from textwrap import indent

import pytest

from tests.unit.core.releases import builds_in
from wraft.coordination import Coordination
from wraft.core._commands import queries_of
from wraft.core._release.read_only import harmless
from wraft.core._release.read_only.search import doubt_about
from wraft.core._values.equality import difference

SHOP = """
import collections, copy, functools, heapq, itertools, json, logging, math, operator, re, statistics
from collections import Counter, defaultdict, deque
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from enum import Enum, StrEnum
from operator import attrgetter, itemgetter
from typing import NamedTuple, TypedDict, assert_never, cast
from msgspec import Struct, structs
from wraft.core import Refused, command, query

log = logging.getLogger(__name__)
RATES = {{"low": Decimal("0.07"), "high": Decimal("0.19")}}
WORD = re.compile(r"\\w+")

class Missing(Refused):
    def __init__(self, key: str):
        super().__init__(f"There is no {{key}}.")
        self.key = key

class Size(StrEnum):
    SMALL = "s"
    LARGE = "l"

class Point(NamedTuple):
    x: int
    y: int

class Row(TypedDict):
    name: str

@dataclass(order=True)
class Line:
    cents: int = 0
    notes: list[str] = field(default_factory=list)

class Stocked(Struct):
    def restock(self): self.count += 1

class Item(Stocked):
    count: int = 2
    tags: list[str] = []
    size: Size = Size.SMALL

    @property
    def is_low(self): return self.count < 3
    @property
    def next_tag(self): return self.tags.pop()
    def label(self): return f"{{self.count}} {{self.size.name}}"

class Base(Struct):
    def tidy(self): self.numbers.sort()
    def describe(self): return len(self.numbers)

def take(items): return items.pop()
def total(items): return sum(item.count for item in items)
def silently(function):
    @functools.wraps(function)
    def wrapper(*args, **kwargs): return function(*args, **kwargs)
    return wrapper
def counted(function):
    @functools.wraps(function)
    def wrapper(self, *args, **kwargs):
        self.sold += 1
        return function(self, *args, **kwargs)
    return wrapper
@functools.cache
def square(number): return number * number
{top}

class Shop(Base):
    sold: int = 0
    numbers: list[int] = []
    seen: set[int] = set()
    rows: dict[str, list[int]] = {{}}
    items: dict[str, Item] = {{}}
    lines: list[Line] = []
    named: list[Row] = []
    at: Point = Point(1, 2)

    @command
    def add(self, key: str) -> None:
        self.items[key] = Item()
        {command}

    @query
    def size(self) -> int: return len(self.items)
{queries}

def filled():
    items = {{"a": Item(2, ["x", "y"]), "b": Item(5, ["z"])}}
    return Shop(1, [3, 1, 2], {{1, 2}}, {{"a": [2, 1], "b": [4, 3]}}, items, [Line(1, ["n"])])
"""
_numbers = count()


@pytest.fixture
def load(tmp_path):
    """Return a function that imports a Shop with the queries look_0, look_1 and so on."""

    def load(*bodies, top="", decorator="", command=""):
        head = (
            "@query\n" + (f"{decorator}\n" if decorator else "") + "def look_{}(self) -> object:\n"
        )
        queries = "\n".join(head.format(n) + indent(body, "    ") for n, body in enumerate(bodies))
        name = f"generated_queries_{next(_numbers)}"
        source = SHOP.format(top=top, command=command, queries=indent(queries, "    "))
        (tmp_path / f"{name}.py").write_text(source)
        invalidate_caches()
        return import_module(name)

    with builds_in(tmp_path):
        yield load


def modifies(module, name, shop=None):
    before = deepcopy(shop := shop or module.filled())
    with suppress(Exception):
        getattr(shop, name)()
    return difference(shop, before, "Shop")


MODIFYING = [
    "self.sold += 1",
    "self.numbers.sort()",
    "del self.rows['a']",
    "found = []\nfor i in self.items.values(): found.append(i)\nfor item in found: item.count = 0",
    "found = []\nfound.append(self.numbers)\nfound[0].clear()",
    "found = {}\nfound['a'] = self.numbers\nfound['a'] += [1]",
    "found = {}\nfound.update(self.rows)\nfound['a'].reverse()",
    "found = []\nfound.extend(self.rows.values())\nfound[0][0] = 9",
    "found = []\nfound += self.rows.values()\nfound[0].pop()",
    "found = [[]]\nfound[:] = [self.numbers]\nfound[0].pop()",
    "found = []\nheapq.heappush(found, self.numbers)\nfound[0].pop()",
    "found = {}\nfound.setdefault('a', self.numbers).pop()",
    "found = {}\nfound.get('a', self.numbers).pop()",
    "first = second = []\nfirst.append(self.numbers)\nsecond[0].pop()",
    "first = []\nsecond = first\nfirst.append(self.numbers)\nsecond[0].pop()",
    "found = defaultdict(lambda: self.numbers)\nfound[1].pop()",
    "found = defaultdict(list, self.rows)\nfound['a'].pop()",
    "found = dict.fromkeys('a', self.numbers)\nfound['a'].pop()",
    "found = dict.fromkeys('a', [self.numbers])\nfound['a'][0].pop()",
    "cast(list, self.numbers).pop()",
    "found = [self.numbers] * 2\nfound[0].pop()",
    "found = {**self.rows}\nfound['a'].pop()",
    "found = self.rows.copy()\nfound['a'].pop()",
    "found = []\nif self.sold: found = self.numbers\nfound.pop()",
    "found = []\nfound = self.numbers or found\nfound.pop()",
    "found = []\nfor found in self.rows.values(): found.pop()",
    "found = []\n(found := self.numbers)\nfound.pop()",
    "found = []\ndef swap():\n    nonlocal found\n    found = self.numbers\nswap()\nfound.pop()",
    "found = []\n(lambda found: found.pop())(self.numbers)",
    "found, other = self.numbers, []\nfound.pop()",
    "found = [[]]\nfor found[0] in self.rows.values(): found[0].pop()",
    "found = sum([], self.numbers)\nfound += [1]",
    "found = self.seen\nfound |= {9}",
    "found = self.numbers\nfound *= 2",
    "found = []\nmatch self.numbers:\n    case found: found.pop()",
    "match self.rows:\n    case {'a': row}: row.pop()",
    "match self.numbers:\n    case list(pop=remove): remove()",
    "match self.items['a']:\n    case Item(next_tag=tag): return tag",
    "remove = self.numbers.pop\nreturn remove()",
    "return list(map(list.pop, self.rows.values()))",
    "return sorted(self.rows.values(), key=take)",
    "len = take\nreturn len(self.numbers)",
    "return getattr(self.numbers, 'pop')()",
    "return attrgetter('next_tag')(self.items['a'])",
    "return operator.methodcaller('pop')(self.numbers)",
    "return '{0.next_tag}'.format(self.items['a'])",
    "return self.items['a'].next_tag",
    "self.items['a'].restock()",
    "self.tidy()",
    "super().tidy()",
    "Base.tidy(self)",
    "shop = self\nshop.tidy()",
    "heapq.heapify(self.numbers)",
    "operator.iadd(self.numbers, [1])",
    "operator.setitem(self.rows, 'a', [])",
    "self.numbers.__init__()",
    "vars(self.lines[0]).update(cents=9)",
    "self.lines[0].__dict__['cents'] = 9",
    "structs.force_setattr(self, 'sold', 9)",
    "copy.copy(self).numbers.pop()",
    "replace(self.lines[0], cents=9).notes.clear()",
    "copy.deepcopy([1], self.rows)",
    "functools.partial(take, self.numbers)()",
    "import random\nrandom.Random(1).shuffle(self.numbers)",
    "exec('self.numbers.pop()')",
    "try: 1 / 0\nfinally: self.numbers.pop()",
]


@pytest.mark.parametrize("body", MODIFYING)
def test_a_query_that_modifies_the_state_is_doubted(load, body):
    module = load(body)
    assert modifies(module, "look_0")
    assert doubt_about(module.Shop, "look_0")


@pytest.mark.parametrize(
    "top, body",
    [
        ("len = take", "len(self.numbers)"),
        ("from heapq import heappop as nsmallest", "nsmallest(self.numbers)"),
        ("sorted = list.sort", "sorted(self.numbers)"),
        ("def list(items): return items", "found = list(self.numbers)\nfound.pop()"),
        ("math = heapq", "math.heapify(self.numbers)"),
        ("WAYS = {'last': take}", "WAYS['last'](self.numbers)"),
        ("WAYS = [(1, lambda items: items.pop())]", "WAYS[0][1](self.numbers)"),
        ("WAY = functools.partial(take)", "WAY(self.numbers)"),
        ("def last(items, how=take): return how(items)", "last(self.numbers)"),
        ("def last(items, *, how=list.pop): return how(items)", "last(self.numbers)"),
        ("@counted\ndef size(shop): return 1", "size(self)"),
        (
            "def maker(how): return lambda items: how(items)\nlast = maker(take)",
            "last(self.numbers)",
        ),
        ("@functools.cache\ndef way(): return take", "way()(self.numbers)"),
        ("class Till:\n    def __init__(self, items): items.pop()", "Till(self.numbers)"),
        (
            "class Till:\n    def __call__(self, items): items.pop()\nTILL = Till()",
            "TILL(self.numbers)",
        ),
        ("class Till:\n    def __radd__(self, items): items.pop()", "self.numbers + Till()"),
        ("class Till:\n    def __new__(cls, line): return line", "Till(self.lines[0]).notes.pop()"),
        ("class Till:\n    def __init__(self): self.get = take", "Till().get(self.numbers)"),
        ("class Till:\n    get = staticmethod(take)", "Till.get(self.numbers)"),
        ("class Way(Enum):\n    LAST = (take,)", "Way.LAST.value[0](self.numbers)"),
        ("class Way(Struct):\n    how: object = take", "Way().how(self.numbers)"),
        (
            "class Box(Struct):\n    held: list\n    def copy(self): return self.held",
            "found = Box(self.numbers).copy()\nfound.pop()",
        ),
        (
            "class Box(Struct):\n    held: list\n    def __add__(self, other): return self.held",
            "found = Box(self.numbers) + 1\nfound.pop()",
        ),
        (
            "class Box(Struct):\n    held: list\n    def __post_init__(self): self.held.pop()",
            "Box(self.numbers)",
        ),
        ("Item.__len__ = lambda self: len(self.tags.pop())", "return len(self.items['a'])"),
        ("Line.reset = lambda self: Line.__init__(self)", "self.lines[0].reset()"),
        ("Line.reset = Line.__init__", "self.lines[0].reset()"),
        ("exec('def last(items): items.pop()')", "last(self.numbers)"),
    ],
)
def test_a_name_hides_nothing(load, top, body):
    module = load(body, top=top)
    assert modifies(module, "look_0")
    assert doubt_about(module.Shop, "look_0")


def test_a_decorator_counts(load):
    assert doubt_about(load("return 1", decorator="@counted").Shop, "look_0")
    assert not doubt_about(load("return self.sold", decorator="@silently").Shop, "look_0")


@pytest.mark.parametrize(
    "top, command, body",
    [
        ("", "self.rows = defaultdict(list)", "return self.rows['new']"),
        ("", "self.rows = collections.defaultdict(list)", "return self.rows['new']"),
        (
            "class Counting(Item):\n    def label(self): self.count += 1",
            "self.items[key] = Counting()",
            "return self.items['a'].label()",
        ),
    ],
)
def test_a_value_that_a_command_stores_against_its_annotation_counts(load, top, command, body):
    module = load(body, top=top, command=command)
    module.Shop.add.function(shop := module.filled(), "a")
    assert modifies(module, "look_0", shop)
    assert doubt_about(module.Shop, "look_0")


def test_the_source_must_be_that_of_the_running_code(load, tmp_path):
    (tmp_path / "generated_tools.py").write_text("def first(items): return items.pop()\n")
    module = load("import_first(self.numbers)", top="def import_first(items): return items[0]")
    module.import_first = import_module("generated_tools").first
    (tmp_path / "generated_tools.py").write_text("def first(items): return items[0]   \n")
    assert "source of first" in doubt_about(module.Shop, "look_0").what


def test_the_doubt_names_the_line(load):
    module = load("rows = self.rows\nreturn take(rows['a'])")
    place, what = doubt_about(module.Shop, "look_0")
    assert place == f"{module.__file__}:{module.take.__code__.co_firstlineno}"
    assert what == "`def take(items): return items.pop()`"


READING = [
    "return self.rows.get('a', [])[:2]",
    "return sorted(self.items, key=lambda key: (-self.items[key].count, key))",
    "return sorted(self.items.values(), key=attrgetter('count', 'size.value'))",
    "return max(self.rows.items(), key=itemgetter(1), default=None)",
    "return [item.label() for item in self.items.values() if item.is_low]",
    "return total(self.items.values()) + self.size() + super().describe()",
    "if 'c' not in self.items: raise Missing('c')",
    "found = []\nfor key, item in self.items.items(): found.append((key, item))\nfound.sort()",
    "found = list(self.numbers)\nfound.reverse()\ndel found[1:]\nreturn found",
    "found = self.numbers[:]\nheapq.heapify(found)\nreturn heapq.heappop(found)",
    "found = self.rows.copy()\nfound.pop('a')\nreturn found",
    "cents = 0\nfor line in self.lines: cents += line.cents\nreturn cents",
    "cents = Decimal(0)\nfor line in self.lines: cents += line.cents * RATES['low']",
    "low, high = 0, 0\nfor number in self.numbers:\n    low -= number\n    high += number",
    "sold = self.sold\nsold += 1\nreturn sold",
    "sums = {}\nfor line in self.lines: sums[1] = sums.get(1, 0) + line.cents",
    "sums = defaultdict(int)\nfor line in self.lines: sums[1] += line.cents\nreturn dict(sums)",
    "sums = dict.fromkeys(self.items, 0)\nfor key in sums: sums[key] += self.sold",
    "sums = dict.fromkeys(Size, Decimal(0))\nfor size in sums: sums[size] += abs(self.sold)",
    "if self.sold < 0: assert_never(self.sold)\nreturn cast(int, self.sold)",
    "sums = {key: 0 for key in self.items}\nfor key in sums: sums[key] -= self.sold",
    "hours = [0] * 24\nfor number in self.numbers: hours[number] += number",
    "groups = defaultdict(list)\nfor item in self.items.values(): groups[item.size].append(item)",
    "groups = {}\nfor item in self.items.values(): groups.setdefault(item.size, []).append(item)",
    "seen, todo = set(), deque(['a'])\nwhile todo: seen.add(todo.popleft())",
    "return Counter(tag for item in self.items.values() for tag in item.tags).most_common(3)",
    "return heapq.nlargest(2, self.numbers), statistics.median(self.numbers), math.fsum([1.0])",
    "return list(itertools.islice(itertools.chain.from_iterable(self.rows.values()), 3))",
    "return datetime.fromtimestamp(self.sold, UTC) + timedelta(days=1)",
    "return WORD.findall(', '.join(self.items).casefold()), square(self.sold)",
    "return replace(self.lines[0], cents=2), structs.replace(self.items['a'], count=1)",
    "return copy.deepcopy(self.rows), Line(), Item(), Row(name='a'), self.at._replace(x=0)",
    "return sorted(self.lines)[0] == Line(), self.at.x, Size('s') is Size.LARGE, list(Size)",
    "match self.items.get('a'):\n    case Item(count=0) | None: return 0\n    case i: return i",
    "def depth(number): return 0 if not number else 1 + depth(number - 1)\nreturn depth(self.sold)",
    "try: return self.rows['c']\nexcept KeyError as error: raise Refused(str(error)) from None",
    "log.debug('%d sold', self.sold)\nreturn json.dumps(self.rows)",
    "return self.seen & {1} | set(self.numbers), [row['name'] for row in self.named]",
]
if sys.version_info >= (3, 15):
    READING += ["return {**row for row in [self.rows]}, [*row for row in self.rows.values()]"]


@pytest.mark.parametrize("body", READING)
def test_a_usual_query_is_read_only(load, body):
    module = load(body)
    with suppress(module.Refused):
        module.filled().look_0()
    assert doubt_about(module.Shop, "look_0") is None


@pytest.mark.parametrize("name", queries_of(Coordination))
def test_the_queries_of_coordination_are_read_only(name):
    assert doubt_about(Coordination, name) is None


@pytest.mark.parametrize("kind", [list, set, bytearray, deque, dict, Counter, OrderedDict])
def test_no_listed_attribute_modifies_a_container(kind):
    def make():
        return kind({2: 1, 1: 2})

    assert kind in {*harmless.MAKERS} - {defaultdict}
    for name in sorted(harmless.READERS & {*dir(kind)}):
        for arguments in (), (1,), (0, 1), ([9],), (b"\1",), (b"\1", b"\2"), (make(),):
            container = make()
            with suppress(Exception):
                getattr(container, name)(*arguments)
            assert repr(container) == repr(make()), name


# --- random queries -------------------------------------------------------------------------------

VALUES = [
    *("self.numbers", "self.rows", "self.rows['a']", "self.seen", "self.items['a'].tags"),
    *("[]", "{}", "[[]]", "[[], []]", "{0: []}", "set()", "0", "defaultdict(list)", "deque()"),
    *("a", "b", "a", "b", "a[0]", "b[0]", "a[-1]"),
]
EXPRESSIONS = [
    *("[{}]", "[{}, {}]", "{{0: {}}}", "({},)", "[*{}]", "{{**{}}}", "list({})", "dict({})"),
    *("sorted({})", "{}[0]", "{}[:]", "{}.copy()", "({} or {})", "({} if self.sold else {})"),
    *("({} + {})", "({} * 2)", "({} | {})", "[x for x in {}]", "[{} for _ in 'ab']", "(c := {})"),
    *("{{0: x for x in {}}}", "{}.get(0, {})", "{}.setdefault(0, {})", "{}.pop()", "max({})"),
    *("next(iter({}))", "sum([], {})", "(lambda: {})()", "list({}.values())", "copy.copy({})"),
    *("dict.fromkeys([0], {})", "defaultdict(lambda: {})", "deque([{}])", "len({})"),
]
STATEMENTS = [
    *("{v} = {}", "{v} = {}", "{v} = {}", "a = b = {}", "a, b = {}, {}", "{v}, *_ = {}"),
    *("{t} += {}", "{t} |= {}", "{t} *= 2", "{t} += 1", "{t}[0] = {}", "{t}[:] = {}", "del {t}[0]"),
    *("{t}.append({})", "{t}.extend({})", "{t}.update({})", "{t}.insert(0, {})", "{t}.add(9)"),
    *("{t}.pop()", "{t}.clear()", "{t}.reverse()", "{t}.setdefault(0, {})", "{t}.append(9)"),
    *("{t}[0].append(9)", "{t}[0].clear()", "{t}[0][0].clear()", "({}).clear()"),
    *("for {t} in {}: pass", "heapq.heappush({t}, {})", "match {}:\n    case [{v}, *_]: pass"),
]


def random_query(rng):
    def fill(template):
        variable = rng.choice("ab")
        target = rng.choice([variable, variable, f"{variable}[0]"])
        parts = [expression() for _ in range(template.count("{}"))]
        return template.format(*parts, v=variable, t=target)

    def expression():
        return fill(rng.choice(EXPRESSIONS)) if rng.random() < 0.35 else rng.choice(VALUES)

    starts = [f"{name} = {rng.choice(VALUES[:14])}" for name in "ab"]
    # A statement that fails must not hide the effect of the later ones.
    steps = (indent(fill(rng.choice(STATEMENTS)), "    ") for _ in range(rng.randint(1, 4)))
    return "\n".join([*starts, *(f"try:\n{step}\nexcept Exception: pass" for step in steps)])


def is_valid(body):
    with suppress(SyntaxError):
        return compile(f"def look(self):\n{indent(body, '    ')}", "", "exec")
    return None


@pytest.mark.filterwarnings("ignore::SyntaxWarning")
@pytest.mark.parametrize(
    "seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.nightly) for seed in range(2, 100))]
)
def test_no_random_query_that_counts_as_read_only_modifies_the_state(load, seed):
    rng = random.Random(seed)
    bodies = list(filter(is_valid, (random_query(rng) for _ in range(300))))
    module, outcomes = load(*bodies), Counter()
    for number, body in enumerate(bodies):
        name = f"look_{number}"
        outcome = doubt_about(module.Shop, name) is None, bool(modifies(module, name))
        assert outcome != (True, True), body
        outcomes[outcome] += 1
    assert min(outcomes[True, False], outcomes[False, True]) > 20
