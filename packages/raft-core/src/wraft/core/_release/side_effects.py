"""Finds clocks, random numbers and I/O in the code that commands run, before any command runs.

Every member runs each command, several times, and again when it replays its log. So a clock makes
the members differ, and a write to a database is repeated.

The search goes by names, and follows each function that a command evidently uses. A query may
therefore use a clock, and so may the default of an argument, which its caller computes. What the
search misses, `StateChecks` and the comparison of digests find at run time.
"""

import ast
from collections import defaultdict
from collections.abc import Iterator
from random import Random
from typing import Final, NamedTuple

from wraft.core._context import Context
from wraft.core._release import forbidden
from wraft.core._release.names import Names, variables_in
from wraft.core._release.syntax import Finding, is_entry_point, is_logging

_IMPLICIT: Final = {
    **dict.fromkeys(["time.gmtime", "time.localtime", "time.ctime", "time.asctime"], 0),
    "random.Random": 0,
    "time.strftime": 1,
}
"""Functions that fall back on the clock or on entropy if they get only this many arguments."""

_AMBIGUOUS: Final = frozenset(
    name for kind in (list, dict, set, str, Random, Context) for name in dir(kind)
)
"""Attributes that probably do not mean one of the author's methods."""
_FOR_DISPLAY: Final = frozenset({"__repr__", "__str__", "__format__"})


class _Place(NamedTuple):
    path: str
    statement: ast.stmt
    node: ast.AST


def find_effects(names: Names, state: str) -> Iterator[Finding]:
    """Search a State's code.

    :param state: the name of the State's class
    """
    return _EffectSearch(names, state).run()


class _EffectSearch:
    def __init__(self, names: Names, state: str) -> None:
        self._names = names
        self._pending: list[_Place] = []
        self._functions: defaultdict[str, list[_Place]] = defaultdict(list)
        """Those that no command has mentioned yet."""
        self._factories: defaultdict[str, dict[str, tuple[int, _Place]]] = defaultdict(dict)
        """For each class, the position and the default of each field that has a factory."""
        self._state = state
        for path, tree in names.trees.items():
            for statement in tree.body:
                self._register(_Place(path, statement, statement))

    def _register(self, place: _Place) -> None:
        """Note when a statement runs: always, or only if a command calls it."""
        match place.node:
            case ast.FunctionDef(name) as function:
                is_implicit = name.startswith("__") and name.endswith("__")
                if is_entry_point(function) or (is_implicit and name not in _FOR_DISPLAY):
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

    def run(self) -> Iterator[Finding]:
        while self._pending:
            place = self._pending.pop()
            yield from self._visit(place, place.node, set())

    def _visit(self, place: _Place, node: ast.AST, variables: set[str]) -> Iterator[Finding]:
        if is_logging(node):
            return
        variables = variables | variables_in(node)
        targets = self._names.resolve(place.path, node, variables)
        if (rule := forbidden.rule_for(targets)) and rule.is_for_commands:
            yield Finding(place.path, place.statement, node, rule.name, self._advice(place, rule))
            return
        if isinstance(node, ast.Call):
            callees = self._names.resolve(place.path, node.func, variables)
            if "sqlite3.connect" in callees and _is_in_memory(node):
                return
            for callee in callees or [ast.unparse(node.func)]:
                self._note_construction(node, callee)
            for callee in callees or [""]:
                yield from self._check_arguments(place, node, callee)
        elif isinstance(node, ast.Name | ast.Attribute):
            self._follow(place, node, targets)
        for field, value in ast.iter_fields(node):
            if field not in ("annotation", "returns"):
                for child in value if isinstance(value, list) else [value]:
                    if isinstance(child, ast.AST):
                        yield from self._visit(place, child, variables)

    def _follow(self, place: _Place, node: ast.Name | ast.Attribute, targets: list[str]) -> None:
        """Search the functions that a name stands for. If in doubt, leave them out."""
        own = [target for target in targets if target.startswith(".")]
        if targets and not own:
            return
        name = (own[0] if own else ast.unparse(node)).rpartition(".")[2]

        def is_meant(function: _Place) -> bool:
            if function.node is function.statement:
                return any(self._names.definitions.get(target) is function.node for target in own)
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

    def _check_arguments(self, place: _Place, call: ast.Call, target: str) -> Iterator[Finding]:
        if target.startswith("datetime.") and _uses_local_time(call):
            yield Finding(place.path, place.statement, call, target, forbidden.ZONE)
        is_unpacked = any(isinstance(argument, ast.Starred) for argument in call.args)
        if len(call.args) + len(call.keywords) == _IMPLICIT.get(target) and not is_unpacked:
            message = forbidden.RANDOM if target.startswith("random.") else forbidden.DATE
            yield Finding(place.path, place.statement, call, target, message)
        if _writes_a_file(call) and "open" not in self._functions:
            yield Finding(place.path, place.statement, call, "a file", forbidden.EFFECT)

    def _advice(self, place: _Place, rule: forbidden.Rule) -> str:
        if rule.message == forbidden.EFFECT:
            return rule.message
        if getattr(place.node, "name", "").startswith("migrate"):
            return forbidden.MIGRATION
        is_default = isinstance(place.node, ast.AnnAssign) and _class_of(place) == self._state
        return forbidden.DEFAULT if is_default else rule.message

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
