"""The closed table of Python's syntax, for every check that reads a State's source.

Python keeps growing, and a check that skips what it does not know would miss what that hides. So
new code is refused if it has a class of node, or uses a field of one, that this table lacks.
"""

import ast
from collections.abc import Iterator, Mapping
from typing import Final, TypeAlias

Function: TypeAlias = ast.FunctionDef | ast.AsyncFunctionDef | ast.Lambda
Definition: TypeAlias = ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef
Comprehension: TypeAlias = ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp
Import: TypeAlias = ast.Import | ast.ImportFrom

_OPERATORS: Final = """
    Load Store Del And Or Invert Not UAdd USub Eq NotEq Lt LtE Gt GtE Is IsNot In NotIn
    Add Sub Mult MatMult Div Mod Pow LShift RShift BitOr BitXor BitAnd FloorDiv
"""

FOLLOWED: Final[Mapping[str, str]] = {
    **dict.fromkeys(_OPERATORS.split(), ""),
    "FunctionDef": "name args body decorator_list returns type_comment type_params",
    "Return": "value",
    "Delete": "targets",
    "Assign": "targets value type_comment",
    "AugAssign": "target op value",
    "AnnAssign": "target annotation value simple",
    "For": "target iter body orelse type_comment",
    "While": "test body orelse",
    "If": "test body orelse",
    "With": "items body type_comment",
    "Match": "subject cases",
    "Raise": "exc cause",
    "Try": "body handlers orelse finalbody",
    "Assert": "test msg",
    "Nonlocal": "names",
    "Expr": "value",
    "Pass": "",
    "Break": "",
    "Continue": "",
    "BoolOp": "op values",
    "NamedExpr": "target value",
    "BinOp": "left op right",
    "UnaryOp": "op operand",
    "Lambda": "args body",
    "IfExp": "test body orelse",
    "Dict": "keys values",
    "Set": "elts",
    "ListComp": "elt generators",
    "SetComp": "elt generators",
    "DictComp": "key value generators",
    "GeneratorExp": "elt generators",
    "Yield": "value",
    "YieldFrom": "value",
    "Compare": "left ops comparators",
    "Call": "func args keywords",
    "FormattedValue": "value conversion format_spec",
    "JoinedStr": "values",
    "Constant": "value kind",
    "Attribute": "value attr ctx",
    "Subscript": "value slice ctx",
    "Starred": "value ctx",
    "Name": "id ctx",
    "List": "elts ctx",
    "Tuple": "elts ctx",
    "Slice": "lower upper step",
    "comprehension": "target iter ifs is_async",
    "ExceptHandler": "type name body",
    "arguments": "posonlyargs args vararg kwonlyargs kw_defaults kwarg defaults",
    "arg": "arg annotation type_comment",
    "keyword": "arg value",
    "withitem": "context_expr optional_vars",
    "match_case": "pattern guard body",
    "MatchValue": "value",
    "MatchSingleton": "value",
    "MatchSequence": "patterns",
    "MatchMapping": "keys patterns rest",
    "MatchClass": "cls patterns kwd_attrs kwd_patterns",
    "MatchStar": "name",
    "MatchAs": "pattern name",
    "MatchOr": "patterns",
}
"""The nodes that all checks follow, with their fields."""

_OTHERS: Final[Mapping[str, str]] = {
    "Module": "body type_ignores",
    "AsyncFunctionDef": FOLLOWED["FunctionDef"],
    "ClassDef": "name bases keywords body decorator_list type_params",
    "TypeAlias": "name type_params value",
    "AsyncFor": FOLLOWED["For"],
    "AsyncWith": FOLLOWED["With"],
    "TryStar": FOLLOWED["Try"],
    "Import": "names is_lazy",
    "ImportFrom": "module names level is_lazy",
    "alias": "name asname",
    "Global": "names",
    "Await": "value",
    "TemplateStr": "values",
    "Interpolation": "value str conversion format_spec",
    "TypeVar": "name bound default_value",
    "ParamSpec": "name default_value",
    "TypeVarTuple": "name default_value",
}
"""A State may use these too, but a query that does is not evidently read-only."""

NODES: Final[Mapping[str, str]] = {**FOLLOWED, **_OTHERS}


def element_of(node: Comprehension) -> tuple[ast.expr, bool]:
    """Return what a comprehension collects, and whether it unpacks that with `*` or `**`."""
    if isinstance(node, ast.DictComp):
        value: ast.expr | None = getattr(node, "value", None)
        return value or node.key, value is None
    return (node.elt.value, True) if isinstance(node.elt, ast.Starred) else (node.elt, False)


def is_listed(node: ast.AST, table: Mapping[str, str] = NODES) -> bool:
    """Whether a table has the class of this node, and each field that it uses."""
    if (fields := table.get(type(node).__name__)) is None:
        return False
    return all(name in fields.split() or not value for name, value in ast.iter_fields(node))


def unknown_nodes(tree: ast.AST) -> Iterator[ast.AST]:
    """Yield the nodes that `NODES` lacks."""
    return (node for node in ast.walk(tree) if not is_listed(node))
