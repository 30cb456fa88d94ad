"""Reads one of the author's functions: what it mentions, and what it modifies."""

import ast
import builtins
import linecache
import operator
from collections.abc import Iterator
from contextlib import suppress
from types import (
    FunctionType,
    ModuleType,
)
from typing import Final

from wraft.core._protection.reachable import Variable
from wraft.core._release.nodes import FOLLOWED, is_listed
from wraft.core._release.read_only import harmless
from wraft.core._release.read_only.fresh import Fresh, names_bound_by
from wraft.core._release.read_only.harmless import is_among
from wraft.core._release.read_only.reach import CONSTRUCTORS, Doubt, Doubtful, Reach, Role
from wraft.core._release.read_only.source import definition_of, global_names

_UNRESOLVED: Final = object()
_MAX_QUOTE: Final = 100


class Body:
    """One of the author's functions. Creating it adds what it mentions to the reach."""

    def __init__(self, reach: Reach, function: FunctionType, role: Role) -> None:
        self._reach, self._function, self._role = reach, function, role
        code = function.__code__
        if (definition := definition_of(function)) is None:
            raise reach.doubt(f"the source of {function.__qualname__} is missing or has changed")
        body = definition.body if isinstance(definition.body, list) else [definition.body]
        parameters = [node for node in ast.walk(definition.args) if isinstance(node, ast.arg)]
        self._nodes = [*parameters, *(node for root in body for node in _evaluated(root))]
        bindings = [name for node in self._nodes for name in names_bound_by(node)]
        self._locals = set(bindings)
        self._outer = {*code.co_freevars, *global_names(code)}
        first = code.co_varnames[0] if code.co_argcount else ""
        self._self = first if role is not Role.ANY and bindings.count(first) == 1 else ""
        self._handled: set[ast.AST] = set()
        """The nodes that their parent has accounted for."""
        self._changes: list[tuple[ast.AST, ast.expr]] = []
        """The nodes that modify a container, each with that container."""
        self._attributes: list[tuple[ast.AST, str]] = []
        if role is Role.STATE and not self._self:
            reach.add_state()
        reach.add(function.__defaults__)
        reach.add(function.__kwdefaults__)
        for node in self._nodes:
            if node not in self._handled:
                if isinstance(node, ast.expr | ast.stmt | ast.pattern):
                    reach.at(self._locate(node))
                self._visit(node)

    def check_changes(self, *, has_defaultdict: bool) -> None:
        """Check what depends on all the classes that the reach has found.

        :raises Doubtful: the function may modify something that it has not made
        """
        fresh = Fresh(self._nodes, self._resolve, self._reach.is_overridden)
        doubted = [node for node, container in self._changes if not fresh.may_modify(container)]
        for node in self._nodes:
            if isinstance(node, ast.AugAssign) and not fresh.may_augment(node):
                doubted.append(node)
            elif has_defaultdict and isinstance(node, ast.Subscript):
                doubted += [] if fresh.may_modify(node.value) else [node]
        declared = self._reach.declared
        for node, name in self._attributes:
            is_known = name in harmless.READERS or (name in declared and not name.startswith("__"))
            if not is_known or name in harmless.MUTATORS:
                doubted.append(node)
        if doubted:
            raise Doubtful(self._locate(min(doubted, key=self._nodes.index)))

    def _visit(self, node: ast.AST) -> None:
        if not is_listed(node, FOLLOWED):
            raise Doubtful(self._locate(node))
        match node:
            case ast.Name(name) if name in self._locals and name in self._outer:
                raise self._reach.doubt("a variable hides another in a part of the function")
            case ast.Name(name, ast.Load()) if name == self._self and self._role is Role.STATE:
                self._reach.add_state()
            case ast.Name(name) if name not in self._locals:
                self._add_object(node)
            case ast.Attribute():
                self._visit_attribute(node)
            case ast.Subscript(container, ctx=ast.Store() | ast.Del()):
                self._changes.append((node, container))
            case ast.Call():
                self._visit_call(node)
            case ast.MatchClass(kwd_attrs=names):
                for name in names:
                    self._use_attribute(node, name)

    def _visit_attribute(self, node: ast.Attribute) -> None:
        is_super = isinstance(node.value, ast.Call) and self._is_super(node.value)
        is_on_self = bool(self._self) and (is_super or getattr(node.value, "id", "") == self._self)
        if is_super or is_on_self:
            self._handled.update(ast.walk(node.value))
        if is_super and self._role is Role.STATE and not self._self:
            raise Doubtful(self._locate(node))
        if not isinstance(node.ctx, ast.Load):
            if not (is_on_self and self._role is Role.NEW):
                raise Doubtful(self._locate(node))
            self._reach.declared.add(node.attr)
            self._reach.add_attribute(node.attr)
        elif is_on_self and self._role is Role.STATE:
            if not self._reach.add_state_attribute(node.attr):
                raise Doubtful(self._locate(node))
        elif isinstance(self._resolve(node.value), ModuleType):
            self._add_object(node)
        else:
            self._use_attribute(node, node.attr)

    def _visit_call(self, node: ast.Call) -> None:
        callee, arguments = self._resolve(node.func), node.args
        is_plain = not node.keywords and not any(isinstance(a, ast.Starred) for a in arguments)
        match node.func:
            case _ if is_among(callee, harmless.RESTRICTED):
                if not is_plain or len(arguments) > harmless.RESTRICTED[callee]:
                    raise Doubtful(self._locate(node))
                self._reach.creates_any = True
            case _ if is_among(callee, harmless.MODIFIERS) and arguments:
                self._changes.append((node, arguments[0]))
            case _ if callee is operator.attrgetter and is_plain:
                for argument in arguments:
                    path = argument.value if isinstance(argument, ast.Constant) else ""
                    for name in str(path).split("."):
                        self._use_attribute(node, name)
            case ast.Attribute(ast.Call() as owner, name) if self._is_super(owner):
                if not (name in CONSTRUCTORS and self._role is Role.NEW and self._self):
                    return
            case ast.Attribute(container, name) if name in harmless.MUTATORS:
                is_state = self._role is Role.STATE and getattr(container, "id", 0) == self._self
                if not is_state and callee is None:
                    self._changes.append((node, container))
                    self._handled.add(node.func)
                return
            case _:
                return
        self._handled.update(ast.walk(node.func))

    def _is_super(self, node: ast.Call) -> bool:
        return self._resolve(node.func) is super and not node.args

    def _use_attribute(self, node: ast.AST, name: str) -> None:
        self._reach.add_attribute(name)
        self._attributes.append((node, name))

    def _add_object(self, node: ast.expr) -> None:
        value = self._resolve(node, _UNRESOLVED)
        if value is _UNRESOLVED or not isinstance(getattr(node, "ctx", None), ast.Load):
            raise Doubtful(self._locate(node))
        self._handled.update(ast.walk(node))
        self._reach.add(value)

    def _resolve(self, node: ast.expr, default: object = None) -> object:
        """Return the object that a global, a variable of a closure or a module's attribute has."""
        function = self._function
        match node:
            case ast.Attribute(owner, name):
                if isinstance(module := self._resolve(owner), ModuleType):
                    with suppress(Exception):  # It may be a lazy import, of the user's code.
                        return getattr(module, name)
            case ast.Name(name) if name in self._locals or name not in self._outer:
                pass
            case ast.Name(name) if name in function.__code__.co_freevars:
                cells = dict(
                    zip(function.__code__.co_freevars, function.__closure__ or (), strict=True)
                )
                with suppress(ValueError):  # It is empty.
                    return cells[name].cell_contents
            case ast.Name(name) if name in function.__globals__:
                return Variable(function.__globals__, name).value
            case ast.Name(name):
                return getattr(builtins, name, default)
        return default

    def _locate(self, node: ast.AST) -> Doubt:
        code = self._function.__code__
        line = getattr(node, "lineno", code.co_firstlineno)
        file = code.co_filename
        source = linecache.getline(file, line).strip()
        if getattr(node, "end_lineno", None) == line and isinstance(node, ast.expr):
            source = ast.unparse(node) if len(source) > _MAX_QUOTE else source
        return Doubt(f"{file}:{line}", f"`{source[:_MAX_QUOTE]}`")


def _evaluated(node: ast.AST) -> Iterator[ast.AST]:
    """Like `ast.walk`, but parents first, in the order of the source, and without annotations."""
    yield node
    skipped = getattr(node, "annotation", None), getattr(node, "returns", None)
    for child in ast.iter_child_nodes(node):
        if child not in skipped:
            yield from _evaluated(child)
