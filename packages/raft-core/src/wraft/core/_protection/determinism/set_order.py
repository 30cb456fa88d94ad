"""Runs a State's code with every set iterated in reverse order.

The order of a set of strings varies between processes, but not between browser windows or within a
test, and Python has no hook for iterating over a set. This module therefore recompiles the code
from source, wrapping each expression that may be iterated in a call, and swaps in the new code for
one run. Code whose result is independent of the order passes, however it uses sets.

Other threads may call the patched functions in the meantime; the added calls do not affect them.
"""

import ast
import linecache
from collections.abc import Iterator
from contextlib import contextmanager
from functools import lru_cache
from threading import RLock, local
from types import CodeType, FunctionType
from typing import Any, Final

from wraft.core._protection.determinism.watch import Watch
from wraft.core._protection.reachable import is_code, walk

_ITERATING: Final = frozenset(
    {"list", "tuple", "iter", "enumerate", "zip", "map", "filter", "min", "max", "sorted"}
    | {"join", "extend", "fromkeys", "deque", "Counter", "chain", "islice", "reduce"}
    | {"combinations", "permutations", "product", "cycle", "nlargest", "nsmallest"}
)
"""Functions and methods that iterate over an argument without modifying it."""

_PLACEHOLDER: Final = "\0 the order of sets"
_lock: Final = RLock()


class _Reversed(set[Any]):
    """A reversed copy. It is still a set, because a callee may merely share a name above."""

    order: list[Any]

    def __iter__(self) -> Iterator[Any]:
        return reversed(self.order) if len(self.order) == len(self) else super().__iter__()


class _Run(local):
    """Per-thread settings for the added calls."""

    places: dict[str, None] | None = None
    only: str | None = None

    def reorder(self, value: Any, place: str) -> Any:
        if self.places is None or type(value) not in (set, frozenset) or len(value) < 2:
            return value
        if self.only not in (None, place):
            return value
        self.places[place] = None
        copy = _Reversed(value)
        copy.order = list(value)
        return copy


_run: Final = _Run()


@contextmanager
def other_order(watch: Watch, only: str | None = None) -> Iterator[dict[str, None]]:
    """Reverse the sets that the watched code iterates over within this block.

    Yields a dict whose keys collect the "file:line" of each such place.

    :param only: reverse sets at this place only
    """
    with _lock:
        patched = [
            (function, function.__code__, changed)
            for function in _functions(watch)
            if (changed := _with_reordering(function.__code__)) is not None
        ]
        places: dict[str, None] = {}
        _run.places, _run.only = places, only
        try:
            for function, _, changed in patched:
                function.__code__ = changed
            yield places
        finally:
            _run.places = None
            for function, own, _ in patched:
                function.__code__ = own


def _functions(watch: Watch) -> Iterator[FunctionType]:
    """Yield the functions that have run and are reachable through modules and classes."""
    namespaces = {id(function): function for function in watch.ran.values()}.values()
    modules = {namespace.get("__name__") for namespace in namespaces}

    def may_have_run(value: object) -> bool:
        if isinstance(value, type):
            return value.__module__ in modules
        if isinstance(value, FunctionType):
            return value.__code__ in watch.ran or hasattr(value, "__wrapped__")
        return is_code(value)

    roots: list[object] = [*watch.kind.__mro__]
    for namespace in namespaces:
        roots += namespace.values()
    for value, _ in walk(roots, may_have_run):
        if isinstance(value, FunctionType) and value.__code__ in watch.ran:
            yield value


def _with_reordering(code: CodeType) -> CodeType | None:
    """Return `code` with the added calls, or None if its source is unavailable."""
    source = "".join(linecache.getlines(code.co_filename))
    changed = _compile(code.co_filename, source).get((code.co_qualname, code.co_firstlineno))
    return changed if changed is not None and changed.co_freevars == code.co_freevars else None


@lru_cache(maxsize=64)
def _compile(file: str, source: str) -> dict[tuple[str, int], CodeType]:
    """Return the patched code of every function in a file, by name and line."""
    found: dict[tuple[str, int], CodeType] = {}

    def link(code: CodeType) -> CodeType:
        # Embedding the object as a constant avoids adding a name to the user's module.
        constants = [
            link(constant) if isinstance(constant, CodeType) else constant
            for constant in code.co_consts
        ]
        constants = [
            _run if type(constant) is str and constant == _PLACEHOLDER else constant
            for constant in constants
        ]
        linked = code.replace(co_consts=tuple(constants))
        if code.co_name != "<lambda>":  # Several lambdas can share a line.
            found[code.co_qualname, code.co_firstlineno] = linked
        return linked

    try:
        tree = ast.parse(source, file)
        for node in list(ast.walk(tree)):
            _add_calls(node, file)
        link(compile(ast.fix_missing_locations(tree), file, "exec", dont_inherit=True))
    except SyntaxError:
        return {}  # The file has changed since it was imported.
    return found


def _add_calls(node: ast.AST, file: str) -> None:
    """Wrap each child that `node` iterates over in a call."""

    def wrap(value: ast.expr) -> ast.expr:
        if isinstance(value, ast.Starred):
            return value
        reorder = ast.Attribute(ast.Constant(_PLACEHOLDER), "reorder", ast.Load())
        call = ast.Call(reorder, [value, ast.Constant(f"{file}:{value.lineno}")], [])
        return ast.copy_location(call, value)

    match node:
        case ast.For() | ast.comprehension():
            node.iter = wrap(node.iter)
        case (
            ast.Starred(ctx=ast.Load())
            | ast.YieldFrom()
            | ast.AugAssign(op=ast.Add())
            | ast.Assign(targets=[ast.Tuple() | ast.List()])
        ):
            node.value = wrap(node.value)
        case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name)) if name in _ITERATING:
            node.args = [wrap(argument) for argument in node.args]
