"""Tells from an app's source which values in a State's texts are numbers or dates.

The finished text cannot tell, because a user may label something "1.200". For the same reason,
whatever is uncertain counts as text.
"""

from __future__ import annotations

import ast
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Final

from wraft.web._tools.builder.translation.sources import Source, name_in

_TYPES: Final = frozenset({"int", "float", "Decimal", "date", "datetime"})
_NEVER_TEXT: Final = _TYPES | {"len", "sum", "round", "abs", "isoformat", "quantize"}
_NUMERIC_SPEC: Final = re.compile(r"[<>]?[+ ]?z?(\d*,?(\.\d+)?[eEfFgG%]|([1-9]\d*)?(,d?|d))")
_NEUTRAL_SPEC: Final = re.compile(r"[<>]?\+?([1-9]\d*)?(\.\d+)?")
_Function = ast.FunctionDef | ast.AsyncFunctionDef
_Scope = _Function | ast.Lambda | ast.ClassDef | ast.Module


class ValueTypes:
    """Infers types from format specifications, annotations, assignments and arithmetic.

    In its methods, `depth` is the number of subscripts that lead from a container to the value.
    """

    def __init__(self, sources: Sequence[Source]) -> None:
        self._parents = {
            child: node for s in sources for node in s.nodes for child in ast.iter_child_nodes(node)
        }
        self._bindings: dict[ast.AST, dict[str, list[ast.AST]]] = defaultdict(dict)
        for node, parent in self._parents.items():
            if (name := _bound_name(node)) and not isinstance(parent, ast.AugAssign):
                self._bindings[next(self._scopes(node))].setdefault(name, []).append(node)
        # A State cannot use these files, whose classes often hold the same fields as typed text.
        own = [source for source in sources if not any(map(_imports_web, source.nodes))]
        self._modules = [source.tree for source in own]
        self._classes = [n for source in own for n in source.nodes if isinstance(n, ast.ClassDef)]
        self._visiting: set[ast.AST] = set()

    def is_number_or_date(self, node: ast.expr, depth: int = 0) -> bool:
        """Whether an expression, or a field of an f-string, is certainly not a user's text."""
        check = self.is_number_or_date
        match node:
            case ast.FormattedValue(value=value, conversion=-1, format_spec=spec):
                text = _spec_text(spec)
                is_neutral = _NEUTRAL_SPEC.fullmatch(text)
                return check(value) if is_neutral else bool(_NUMERIC_SPEC.fullmatch(text))
            case ast.Name() | ast.Attribute():
                return self._all_are(self._definitions(node), depth)
            case ast.Subscript(value=container):
                return check(container, depth + 1)
            case ast.Call():
                return self._returns_one(node, depth)
            case ast.BinOp(left=left, op=ast.Add() | ast.Sub() | ast.Div(), right=right):
                return check(left, depth) or check(right, depth)
            case ast.BinOp(left=left, right=right) | ast.IfExp(body=left, orelse=right):
                return check(left, depth) and check(right, depth)  # `*` and `%` also take a text.
            case ast.UnaryOp(op=ast.USub() | ast.UAdd()):
                return not depth
        return isinstance(node, ast.Constant) and type(node.value) in {int, float} and not depth

    def _returns_one(self, call: ast.Call, depth: int) -> bool:
        check = self.is_number_or_date
        match call.func:
            case ast.Attribute(value=container, attr="get"):
                return check(container, depth + 1) and all(check(a, depth) for a in call.args[1:])
            case ast.Name(id="min" | "max" | "str"):
                return all(check(argument, depth) for argument in call.args)
            case ast.Name() | ast.Attribute() as function if found := self._definitions(function):
                return self._all_are(found, depth)
        return name_in(call.func) in _NEVER_TEXT and not depth

    def _scopes(self, node: ast.AST) -> Iterator[ast.AST]:
        while node in self._parents:
            if isinstance(node := self._parents[node], _Scope):
                yield node

    def _definitions(self, node: ast.Name | ast.Attribute) -> list[ast.AST]:
        """Return whatever may have bound a name. An attribute may be that of any class."""
        name, scopes = name_in(node), list(self._scopes(node))
        if isinstance(node, ast.Name):
            nearest = [scope for scope in scopes if not isinstance(scope, ast.ClassDef)]
            others: list[ast.AST] = [*self._modules]
        else:
            is_own = name_in(node.value) == "self"
            nearest = [scope for scope in scopes if is_own and isinstance(scope, ast.ClassDef)]
            others = [*self._classes, *self._modules]
        for scope in nearest:
            if found := self._bindings[scope].get(name):
                return found
        if isinstance(node, ast.Name) and not self._is_imported(name, scopes):
            return []
        return [found for scope in others for found in self._bindings[scope].get(name, ())]

    @staticmethod
    def _is_imported(name: str, scopes: Sequence[ast.AST]) -> bool:
        imports = (n for s in scopes[-1:] for n in ast.walk(s) if isinstance(n, ast.alias))
        return any(alias.name == name and not alias.asname for alias in imports)

    def _all_are(self, definitions: Sequence[ast.AST], depth: int) -> bool:
        if self._visiting.intersection(definitions):
            return True  # as in `total = total * 2`, where the other definitions decide
        self._visiting.update(definitions)
        result = bool(definitions) and all(self._defines_one(node, depth) for node in definitions)
        self._visiting.difference_update(definitions)
        return result

    def _defines_one(self, node: ast.AST, depth: int) -> bool:
        if isinstance(node, ast.arg | _Function):
            return self._is_type(
                node.annotation if isinstance(node, ast.arg) else node.returns, depth
            )
        match self._parents[node]:
            case ast.AnnAssign(annotation=annotation) if name_in(annotation) != "Final":
                return self._is_type(annotation, depth)
            case (
                ast.Assign(value=value)
                | ast.NamedExpr(value=value)
                | ast.AnnAssign(value=ast.expr() as value)
            ):
                return self.is_number_or_date(value, depth)
        return False

    def _is_type(self, annotation: ast.expr | None, depth: int) -> bool:
        match annotation:
            case ast.BinOp(left=left, right=right):
                options = [side for side in (left, right) if ast.unparse(side) != "None"]
                return all(self._is_type(option, depth) for option in options)
            case ast.Subscript(value=generic, slice=inner):
                arguments = inner.elts if isinstance(inner, ast.Tuple) else [inner]
                if name_in(generic) in {"Annotated", "Final", "ClassVar", "Optional"}:
                    return self._is_type(arguments[0], depth)
                is_container = name_in(generic) in {"dict", "list"}
                return is_container and depth > 0 and self._is_type(arguments[-1], depth - 1)
            case ast.Name() | ast.Attribute() if name_in(annotation) in _TYPES:
                return not depth
            case ast.Name() if annotation not in self._visiting:  # an alias
                self._visiting.add(annotation)
                values = [
                    getattr(self._parents[d], "value", None) for d in self._definitions(annotation)
                ]
                result = bool(values) and all(self._is_type(value, depth) for value in values)
                self._visiting.remove(annotation)
                return result
        return False


def _bound_name(node: ast.AST) -> str:
    match node:
        case (
            ast.Name(id=name, ctx=ast.Store())
            | ast.arg(arg=name)
            | ast.FunctionDef(name=name)
            | ast.MatchAs(name=str(name))
        ):
            return name
    return ""


def _imports_web(node: ast.AST) -> bool:
    return isinstance(node, ast.ImportFrom) and (node.module or "").startswith("wraft.web")


def _spec_text(spec: ast.expr | None) -> str:
    """Return a format specification, with 1 for a computed width or precision."""
    parts = spec.values if isinstance(spec, ast.JoinedStr) else []
    return "".join(str(part.value) if isinstance(part, ast.Constant) else "1" for part in parts)
