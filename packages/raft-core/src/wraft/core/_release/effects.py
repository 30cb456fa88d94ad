"""Finds clocks, random numbers and I/O in the code that commands run, before any command runs.

Every member runs each command, several times, and again when it replays its log. So a clock makes
the members differ, and a write to a database is repeated.

The search goes by names, and follows each function that a command evidently uses. A query may
therefore use a clock, and so may the default of an argument, which its caller computes. What the
search misses, `StateChecks` and the comparison of digests find at run time.
"""

import ast
from collections import defaultdict
from collections.abc import Iterator, Mapping
from random import Random
from typing import Final, NamedTuple

from wraft.core._context import Context
from wraft.core._release.syntax import imports_of, is_command, is_logging

_CLOCK: Final = (
    "{state} uses {name}, which differs between members. Give the command `context: Context` as "
    "its first parameter, and use `context.now` (Unix seconds)"
)
_DATE: Final = f"{_CLOCK}, as in `datetime.fromtimestamp(context.now, UTC)`, or its `.date()`"
_ZONE: Final = (
    "{state} uses {name} without a time zone, and each member may have another. Write "
    "`datetime.fromtimestamp(context.now, UTC)`, and give your other datetimes the zone UTC too"
)
_RANDOM: Final = (
    "{state} uses {name}, which differs between members. Give the command `context: Context` as "
    "its first parameter, and use `context.random`"
)
_ID: Final = (
    "{state} uses {name}, which differs between members. Give the command the parameter "
    "`id: str = NEW_ID` instead, or pass it a secret as an argument"
)
_DEFAULT: Final = (
    "{state} uses {name} in a default, but all members must start from the same data. Give it "
    "constant defaults, and set the value in a command"
)
_MIGRATION: Final = (
    "{state} uses {name} in a migration, but all members must get the same result. Use a constant, "
    "or compute the value from the data"
)
_EFFECT: Final = (
    "{state} uses {name}, but each command runs several times, and again after a restart, so its "
    "effect would be repeated. Keep the data in the State's fields, and let your program react to "
    "commands with `node.observe_applied`: see docs/how_to/write_a_state.md#logs-and-side-effects"
)


def _names(module: str, names: str) -> list[str]:
    return [f"{module}.{name}" for name in names.split()]


_CLOCKS: Final = _names(
    "time",
    "time time_ns monotonic monotonic_ns perf_counter perf_counter_ns process_time clock_gettime",
)
_DATES: Final = [
    *_names("datetime", "datetime.now datetime.utcnow datetime.today date.today"),
    *("django.utils.timezone.now", "arrow.now", "arrow.utcnow", "pendulum.now"),
]
_IDS: Final = [
    *_names("uuid", "uuid1 uuid4 uuid6 uuid7"),
    *_names("secrets", "token_bytes token_hex token_urlsafe"),
    "os.urandom",
]
_RANDOMS: Final = [
    *_names("random", "random choice choices randint randrange sample shuffle uniform gauss"),
    *_names("random", "getrandbits randbytes normalvariate expovariate triangular SystemRandom"),
    *_names("secrets", "choice randbelow randbits SystemRandom"),
]
_EFFECTS: Final = [
    *("sqlite3.connect", "shelve.open", "dbm.open", "psycopg.connect", "psycopg2.connect"),
    *("pymysql.connect", "sqlalchemy.create_engine", "pymongo.MongoClient", "redis.Redis"),
    *("redis.from_url", "boto3.client", "urllib.request.urlopen", "socket.create_connection"),
    *("os.system", "smtplib.SMTP", "smtplib.SMTP_SSL", "django.core.mail.send_mail"),
    *_names("subprocess", "run call check_call check_output Popen"),
    *_names("requests", "get post put patch delete request Session"),
    *_names("httpx", "get post put patch delete request Client"),
    *_names("prometheus_client", "Counter Gauge Histogram Summary"),
]
_MESSAGES: Final = {
    **dict.fromkeys(_CLOCKS, _CLOCK),
    **dict.fromkeys(_DATES, _DATE),
    **dict.fromkeys(_IDS, _ID),
    **dict.fromkeys(_RANDOMS, _RANDOM),
    **dict.fromkeys(_EFFECTS, _EFFECT),
}

_IMPLICIT: Final = {
    **dict.fromkeys(["random.Random", *_names("time", "gmtime localtime ctime asctime")], 0),
    "time.strftime": 1,
}
"""Functions that fall back on the clock or on entropy if they get only this many arguments."""

_HOOKS: Final = frozenset(
    {"migrate", "migrate_command", "on_forced_recovery", "state_size", "grows_with"}
)
"""The methods of a State that members call besides its commands."""
_AMBIGUOUS: Final = frozenset(
    name for kind in (list, dict, set, str, Random, Context) for name in dir(kind)
)
"""Attributes that probably do not mean one of the author's methods."""
_FOR_DISPLAY: Final = frozenset({"__repr__", "__str__", "__format__"})


class Effect(NamedTuple):
    """A use of something that a command must not use."""

    path: str
    statement: ast.stmt
    """The top-level statement that contains it."""
    node: ast.expr
    name: str
    message: str


class _Place(NamedTuple):
    path: str
    statement: ast.stmt
    node: ast.AST


def find_effects(files: Mapping[str, str], state: str) -> list[Effect]:
    """Search a State's code.

    :param files: the source of each module, by its path
    :param state: the name of the State's class
    """
    effects = _EffectSearch(files, state).run()
    return sorted(effects, key=lambda effect: (effect.path, effect.node.lineno))


class _EffectSearch:
    def __init__(self, files: Mapping[str, str], state: str) -> None:
        self._imports: dict[str, dict[str, str]] = {}
        self._pending: list[_Place] = []
        self._functions: defaultdict[str, list[_Place]] = defaultdict(list)
        """Those that no command has mentioned yet."""
        self._factories: defaultdict[str, dict[str, tuple[int, _Place]]] = defaultdict(dict)
        """For each class, the position and the default of each field that has a factory."""
        self._state = state
        for path, text in files.items():
            tree = ast.parse(text)
            self._imports[path] = dict(pair for node in ast.walk(tree) for pair in imports_of(node))
            for statement in tree.body:
                self._register(_Place(path, statement, statement))

    def _register(self, place: _Place) -> None:
        """Note when a statement runs: always, or only if a command calls it."""
        match place.node:
            case ast.FunctionDef(name) as function:
                is_implicit = name.startswith("__") and name.endswith("__")
                if (
                    is_command(function)
                    or name in _HOOKS
                    or (is_implicit and name not in _FOR_DISPLAY)
                ):
                    self._pending.append(place)
                else:
                    self._functions[name].append(place)
            case ast.ClassDef(name, body=body):
                fields = [child for child in body if isinstance(child, ast.AnnAssign)]
                for child in body:
                    if child not in fields:
                        self._register(place._replace(node=child))
                for position, field in enumerate(fields):
                    inner = place._replace(node=field)
                    if name != self._state and _has_factory(field):
                        self._factories[name][ast.unparse(field.target)] = position, inner
                    else:
                        self._pending.append(inner)
            case _:
                self._pending.append(place)

    def run(self) -> Iterator[Effect]:
        while self._pending:
            place = self._pending.pop()
            yield from self._visit(place, place.node, _variables_in(place.node))

    def _visit(self, place: _Place, node: ast.AST, variables: set[str]) -> Iterator[Effect]:
        if is_logging(node):
            return
        imports = self._imports[place.path]
        if isinstance(node, ast.Call):
            target = _resolve(node.func, imports, variables)
            if target == "sqlite3.connect" and _is_in_memory(node):
                return
            self._note_construction(node, target or ast.unparse(node.func))
            yield from self._check_arguments(place, node, target)
        if isinstance(node, ast.Name | ast.Attribute):
            target = _resolve(node, imports, variables)
            if target in _MESSAGES:
                yield Effect(place.path, place.statement, node, target, self._advice(place, target))
                return
            if isinstance(node, ast.Attribute) or node.id not in variables:
                self._follow(place, node, target)
        for field, value in ast.iter_fields(node):
            if field not in ("annotation", "returns"):
                for child in value if isinstance(value, list) else [value]:
                    if isinstance(child, ast.AST):
                        yield from self._visit(place, child, variables)

    def _follow(self, place: _Place, node: ast.Name | ast.Attribute, target: str) -> None:
        """Search the functions that a name stands for. If in doubt, leave them out."""
        if target and not target.startswith("."):  # The author's modules have relative names.
            return
        name = (target or ast.unparse(node)).rpartition(".")[2]

        def is_meant(function: _Place) -> bool:
            if function.node is function.statement:
                return isinstance(node, ast.Name) or bool(target)
            if isinstance(node, ast.Name):
                return False
            owner, receiver = _class_of(function), ast.unparse(node.value)
            if receiver in ("self", "cls", "super()"):
                return owner != self._state or _class_of(place) == self._state
            return receiver == owner or (owner != self._state and name not in _AMBIGUOUS)

        meant = list(filter(is_meant, self._functions.get(name, ())))
        self._pending += meant
        for function in meant:
            self._functions[name].remove(function)

    def _check_arguments(self, place: _Place, call: ast.Call, target: str) -> Iterator[Effect]:
        if target.startswith("datetime.") and _uses_local_time(call):
            yield Effect(place.path, place.statement, call, target, _ZONE)
        is_unpacked = any(isinstance(argument, ast.Starred) for argument in call.args)
        if len(call.args) + len(call.keywords) == _IMPLICIT.get(target) and not is_unpacked:
            message = _RANDOM if target.startswith("random.") else _DATE
            yield Effect(place.path, place.statement, call, target, message)
        if _writes_a_file(call) and "open" not in self._functions:
            yield Effect(place.path, place.statement, call, "a file", _EFFECT)

    def _advice(self, place: _Place, target: str) -> str:
        if getattr(place.node, "name", "").startswith("migrate") and target not in _EFFECTS:
            return _MIGRATION
        is_in_state = _class_of(place) == self._state
        is_default = isinstance(place.node, ast.AnnAssign) and is_in_state
        return _DEFAULT if is_default and target not in _EFFECTS else _MESSAGES[target]

    def _note_construction(self, call: ast.Call, callee: str) -> None:
        """A command that creates an object runs the factories of the fields that it omits."""
        factories = self._factories.get(callee.rpartition(".")[2], {})
        given = {keyword.arg for keyword in call.keywords}
        if None in given or any(isinstance(argument, ast.Starred) for argument in call.args):
            return
        for field, (position, place) in list(factories.items()):
            if field not in given and position >= len(call.args):
                self._pending.append(place)
                del factories[field]


def _class_of(place: _Place) -> str:
    return place.statement.name if isinstance(place.statement, ast.ClassDef) else ""


def _has_factory(field: ast.AST) -> bool:
    keywords = (node.arg for node in ast.walk(field) if isinstance(node, ast.keyword))
    return "default_factory" in keywords


def _variables_in(node: ast.AST) -> set[str]:
    """Return the local names of a function, which hide imports such as `time` or `choice`."""
    if not isinstance(node, ast.FunctionDef):
        return set()
    nodes = list(ast.walk(node))
    return {child.arg for child in nodes if isinstance(child, ast.arg)} | {
        child.id
        for child in nodes
        if isinstance(child, ast.Name) and isinstance(child.ctx, ast.Store)
    }


def _resolve(node: ast.AST, imports: Mapping[str, str], variables: set[str]) -> str:
    """Return the dotted name of the imported object that an expression stands for, or ""."""
    match node:
        case ast.Name(name) if name not in variables:
            return imports.get(name, "")
        case ast.Attribute(owner, name) if base := _resolve(owner, imports, variables):
            return f"{base}.{name}"
    return ""


def _is_in_memory(call: ast.Call) -> bool:
    return any(
        isinstance(node, ast.Constant) and node.value == ":memory:" for node in ast.walk(call)
    )


def _uses_local_time(call: ast.Call) -> bool:
    match call:
        case ast.Call(ast.Attribute(attr="fromtimestamp"), [argument], []):
            return not isinstance(argument, ast.Starred)
    return False


def _writes_a_file(call: ast.Call) -> bool:
    match call:
        case ast.Call(ast.Attribute(attr="write_text" | "write_bytes")):
            return True
        case ast.Call(ast.Name("open"), [_, ast.Constant(str(mode)), *_]):
            return "r" not in mode
        case ast.Call(ast.Attribute(attr="open"), [ast.Constant("a" | "ab" | "w" | "wb"), *_]):
            return True
    return False
