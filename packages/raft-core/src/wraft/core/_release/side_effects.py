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
from math import inf
from random import Random
from typing import Final, NamedTuple

from wraft.core._context import Context
from wraft.core._protection.clocks import Clock, Source, clock_named
from wraft.core._release import forbidden
from wraft.core._release.names import Names, variables_in
from wraft.core._release.syntax import Finding, is_entry_point, is_logging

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
        self._defined: set[str] = set()
        """The names of the author's functions and methods."""
        for path, tree in names.trees.items():
            for statement in tree.body:
                self._register(_Place(path, statement, statement))

    def _register(self, place: _Place) -> None:
        """Note when a statement runs: always, or only if a command calls it."""
        match place.node:
            case ast.FunctionDef(name) as function:
                self._defined.add(name)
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
        if finding := self._check(place, node, targets):
            yield finding
            return
        if targets and not any(target.startswith(".") for target in targets):
            return  # The module in `time.sleep` is not used as a value.
        skipped = [getattr(node, "annotation", None), getattr(node, "returns", None)]
        if isinstance(node, ast.Call):
            callees = self._names.resolve(place.path, node.func, variables)
            if "sqlite3.connect" in callees and _is_in_memory(node):
                return
            for callee in callees or [ast.unparse(node.func)]:
                self._note_construction(node, callee)
            if wrong := self._check_call(place, node, callees):
                yield wrong
            if wrong or (callees and not any(callee.startswith(".") for callee in callees)):
                skipped.append(node.func)
        elif isinstance(node, ast.Name | ast.Attribute):
            self._follow(place, node, targets)
        for child in ast.iter_child_nodes(node):
            if child not in skipped:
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

    def _check_call(self, place: _Place, call: ast.Call, callees: list[str]) -> Finding | None:
        is_unpacked = any(isinstance(argument, ast.Starred) for argument in call.args)
        count = inf if is_unpacked else len(call.args) + len(call.keywords)
        if finding := self._check(place, call.func, callees, count):
            return finding
        if _writes_a_file(call) and "open" not in self._functions:
            return Finding(place.path, place.statement, call, "a file", forbidden.EFFECT)
        # Any `datetime`, and any alias of the class, has these methods too.
        name = getattr(call.func, "attr", None)
        if name not in self._defined and (
            finding := self._check(place, call.func, [f"datetime.datetime.{name}"], count)
        ):
            return finding._replace(name=f".{name}()", is_tolerated=True)
        return None

    def _check(
        self, place: _Place, node: ast.AST, targets: list[str], arguments: float | None = None
    ) -> Finding | None:
        """Return what is wrong with a name.

        :param arguments: how many it is called with, or None if it is used as a value
        """
        if (rule := forbidden.rule_for(targets)) and rule.is_for_commands:
            return Finding(place.path, place.statement, node, rule.name, rule.message)
        for target in targets:
            if clock := clock_named(target, arguments or 0):
                is_guess = arguments is None and clock.max_arguments < inf
                message = self._advice(place, clock) if "." in target else forbidden.MODULE
                is_tolerated = clock.is_tolerated or is_guess
                return Finding(place.path, place.statement, node, target, message, is_tolerated)
        return None

    def _advice(self, place: _Place, clock: Clock) -> str:
        if clock.source is Source.ZONE:
            return forbidden.CLOCKS[clock.source]
        if getattr(place.node, "name", "").startswith("migrate"):
            return forbidden.MIGRATION
        is_default = isinstance(place.node, ast.AnnAssign) and _class_of(place) == self._state
        return forbidden.DEFAULT if is_default else forbidden.CLOCKS[clock.source]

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


def _writes_a_file(call: ast.Call) -> bool:
    match call:
        case ast.Call(ast.Attribute(attr="write_text" | "write_bytes")):
            return True
        case ast.Call(ast.Name("open"), [_, ast.Constant(str(mode)), *_]):
            return "r" not in mode
        case ast.Call(ast.Attribute(attr="open"), [ast.Constant("a" | "ab" | "w" | "wb"), *_]):
            return True
    return False
