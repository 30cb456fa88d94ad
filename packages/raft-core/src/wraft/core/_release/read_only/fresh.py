"""Finds the containers that a function has made itself, and so may modify.

The *depth* of an expression is the number of its outer layers that are new containers or immutable
values: 0 for `self.rows`, 1 for `list(self.rows)`, and 2 for `defaultdict(list)`. A variable has
the lowest depth that any assignment or insertion gives it, wherever that is in the function.

A variable that is merely named has depth 0. So a new container can be modified through only one
variable, and that variable's depth accounts for everything that is put into it.
"""

import ast
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Final

from wraft.core._release.nodes import element_of
from wraft.core._release.read_only import harmless
from wraft.core._release.read_only.harmless import is_among

_MAX_DEPTH: Final = 2
"""The second layer can have several variables, so nothing is known about the third."""

_ADD_NOTHING: Final = frozenset(
    {"sort", "reverse", "clear", "pop", "popitem", "popleft", "remove", "discard"}
)
_ADD_LAST_ARGUMENT: Final = frozenset({"append", "appendleft", "insert", "add", "setdefault"})
_NEVER_IN_PLACE: Final = ast.Div | ast.FloorDiv | ast.Mod | ast.Pow | ast.LShift | ast.RShift


class Fresh:
    """The depths within one function. Its inner functions count as part of it.

    :param nodes: all of its nodes
    :param resolve: returns the object that a dotted name stands for, or None
    :param is_overridden: whether one of the author's classes may define a method, or an operator
        if it gets ""
    """

    def __init__(
        self,
        nodes: Sequence[ast.AST],
        resolve: Callable[[ast.expr], object],
        is_overridden: Callable[[str], bool],
    ) -> None:
        self._resolve, self._is_overridden = resolve, is_overridden
        assigned = {target for node in nodes for target, _ in _assignments(node)}
        bound = [(name, node in assigned) for node in nodes for name in names_bound_by(node)]
        self._depths = {name: _MAX_DEPTH for name, _ in bound}
        self._depths |= {name: 0 for name, is_assigned in bound if not is_assigned}
        before = None
        while before != self._depths:
            before = dict(self._depths)
            for node in nodes:
                for name, depth in self._limits(node, assigned):
                    if name in self._depths:
                        self._depths[name] = min(self._depths[name], depth)

    def may_modify(self, container: ast.expr) -> bool:
        """Whether an expression is certainly a container that this function has made."""
        return self._depth_in_place(container) > 0

    def may_augment(self, node: ast.AugAssign) -> bool:
        """Whether an operator such as `+=` leaves the object that its target held unchanged."""
        match node:
            case ast.AugAssign(op=ast.Add() | ast.Sub(), value=ast.Constant(int() | float())):
                return True  # No container adds a number.
        return isinstance(node.op, _NEVER_IN_PLACE) or self.may_modify(node.target)

    def _limits(self, node: ast.AST, assigned: set[ast.expr]) -> Iterator[tuple[str, int]]:
        """Yield the depth to which a node lowers a variable."""
        pairs = list(_assignments(node))
        for target, value in pairs:
            depth = self._depth(value) if value else self._depth_of_operation()
            if isinstance(target, ast.Name):
                yield target.id, min(depth, 1) if len(pairs) > 1 else depth
            elif isinstance(target, ast.Subscript):
                yield _root(target.value), 1 if _is_slice(target) else 1 + depth
        match node:
            case ast.Subscript(container, ctx=ast.Store()) if node not in assigned:
                yield _root(container), 1
            case ast.Call(ast.Attribute(container, name), arguments) if name in harmless.MUTATORS:
                if name in _ADD_LAST_ARGUMENT and arguments and not node.keywords:
                    yield _root(container), 1 + self._depth(arguments[-1])
                elif name not in _ADD_NOTHING:
                    yield _root(container), 1
            case ast.Call(callee, [container, *_]):
                if is_among(self._resolve(callee), harmless.MODIFIERS):
                    yield _root(container), 1

    def _depth_in_place(self, node: ast.expr) -> int:
        """Return the depth of an expression that is used where it stands, and gets no new name."""
        return self._depths.get(node.id, 0) if isinstance(node, ast.Name) else self._depth(node)

    def _depth(self, node: ast.expr) -> int:
        depth = 0
        match node:
            case ast.Constant() | ast.JoinedStr() | ast.UnaryOp(operand=ast.Constant()):
                depth = _MAX_DEPTH
            case ast.List(items) | ast.Set(items) | ast.Dict(values=items):
                is_unpacked = None in getattr(node, "keys", ())
                depth = 1 if is_unpacked else self._depth_around(items)
            case ast.ListComp() | ast.SetComp() | ast.DictComp():
                element, is_unpacked = element_of(node)
                depth = 1 if is_unpacked else self._depth_around([element])
            case ast.BinOp(ast.List() as items, ast.Mult()) if self._depth_of_operation():
                depth = self._depth(items)
            case ast.BinOp():
                depth = self._depth_of_operation()
            case ast.IfExp(_, body, orelse):
                depth = min(self._depth(body), self._depth(orelse))
            case ast.Subscript() if _is_slice(node):
                depth = 0 if self._is_overridden("__getitem__") else 1
            case ast.Subscript(container):
                depth = self._depth_in_place(container) - 1
            case ast.Call():
                depth = self._depth_of_call(node)
        return max(depth, 0)

    def _depth_around(self, items: Iterable[ast.expr]) -> int:
        return min(1 + min(map(self._depth, items), default=_MAX_DEPTH), _MAX_DEPTH)

    def _depth_of_operation(self) -> int:
        """The built-in operators return a new container, an immutable value, or their target."""
        return 0 if self._is_overridden("") else 1

    def _depth_of_call(self, node: ast.Call) -> int:
        callee, arguments = self._resolve(node.func), node.args
        if is_among(callee, harmless.MEASURES):
            return _MAX_DEPTH
        if is_among(callee, harmless.MAKERS):
            if callee is defaultdict and len(arguments) == 1:
                factory = self._resolve(arguments[0])
                arguments = (
                    [] if is_among(factory, harmless.MAKERS + harmless.MEASURES) else arguments
                )
            return 1 if arguments or node.keywords else _MAX_DEPTH
        match node:
            case ast.Call(ast.Attribute(owner, "fromkeys"), [_, value]):
                return self._depth_around([value]) if self._resolve(owner) is dict else 0
            case ast.Call(ast.Attribute(container, "get" | "setdefault"), [_, *defaults], []):
                item = self._depth_in_place(container) - 1
                is_unpacked = isinstance(arguments[0], ast.Starred)
                return 0 if is_unpacked else min([item, *map(self._depth, defaults)])
            case ast.Call(ast.Attribute(attr="copy" | "split" as name)) if callee is None:
                return 0 if self._is_overridden(name) else 1
        return 0


def names_bound_by(node: ast.AST) -> Iterator[str]:
    """Yield the variable to which one of `nodes.FOLLOWED` gives a value."""
    match node:
        case ast.Name(name, ast.Store()) | ast.arg(name) | ast.FunctionDef(name):
            yield name
        case ast.MatchAs(name=str(name)) | ast.MatchStar(str(name)):
            yield name
        case ast.MatchMapping(rest=str(name)) | ast.ExceptHandler(name=str(name)):
            yield name


def _assignments(node: ast.AST) -> Iterator[tuple[ast.expr, ast.expr | None]]:
    """Yield each target of a statement with its value, which is None for an operator's result."""
    match node:
        case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)):
            if not any(isinstance(part, ast.Starred) for part in (*targets, *values)):
                yield from zip(targets, values, strict=False)
        case ast.Assign(targets, value):
            yield from ((target, value) for target in targets)
        case ast.AnnAssign(target, _, value):
            yield target, value or ast.Constant(None)
        case ast.AugAssign(target):
            yield target, None


def _root(container: ast.expr) -> str:
    """Return the variable into whose first layer something is put, or "" for a deeper one."""
    return container.id if isinstance(container, ast.Name) else ""


def _is_slice(node: ast.Subscript) -> bool:
    return isinstance(node.slice, ast.Slice)
