"""Finds queries that evidently modify the State, and commands that evidently modify a global.

It steps through a function and those that it calls, and tracks which variables refer to the State
or to a global, or hold their parts in a new container. Any other value is taken to be a copy, so
the search misses some modifications instead of rejecting correct code.
"""

import ast
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Final, NamedTuple, TypeAlias

from wraft.core._release.names import Names, variables_in
from wraft.core._release.nodes import Comprehension, element_of
from wraft.core._release.syntax import Finding, is_command, is_entry_point, is_logging

_QUERY: Final = (
    "a query of {state} modifies {name}, but only commands may change the State. Read it without "
    "changing it, as with `get` instead of `pop` and `sorted` instead of `sort`, or work on a "
    "`copy.deepcopy`. To change the State, use a @command"
)
_GLOBAL: Final = (
    "a command of {state} modifies {name}, which is not part of the State, so the change is "
    "neither saved nor rolled back. Keep the data in a field, or work on a `copy.deepcopy`. For a "
    "cache, use `functools.cache`"
)

_MODIFY_AS_STATEMENT: Final = frozenset(
    {"append", "appendleft", "extend", "extendleft", "insert", "remove", "clear", "sort", "reverse"}
    | {"add", "discard", "update", "subtract", "rotate", "move_to_end"}
    | {"difference_update", "intersection_update", "symmetric_difference_update"}
)
"""Methods that modify their object. If the result is used, it is an immutable type's method."""
_MODIFY: Final = frozenset(
    {"pop", "popitem", "popleft", "setdefault"}
    | {"random", "randint", "randrange", "uniform", "getrandbits", "choice", "choices", "shuffle"}
)
_MODIFY_ARGUMENT: Final = frozenset(
    {"setattr", "delattr", "shuffle", "insort", "insort_left", "insort_right"}
    | {"heapify", "heappush", "heappop", "heappushpop", "heapreplace"}
)
_SHALLOW_COPIES: Final = frozenset(
    {"list", "tuple", "dict", "sorted", "reversed", "iter", "filter", "copy"}
)
_BUILT_IN: Final = frozenset(name for kind in (list, dict, set, str) for name in dir(kind))
_STATE: Final = "self"
_MAX_LAYERS: Final = 4


class _Origin(NamedTuple):
    """Where a value comes from."""

    root: str
    """The State as "self", one of its fields as "self.items", or the target of a global."""
    layers: int = 0
    """How many new containers are around its objects: 1 for `list(self.items)`."""


_Value: TypeAlias = frozenset[_Origin]
_COPY: Final[_Value] = frozenset()


class _Function(NamedTuple):
    path: str
    statement: ast.stmt
    """The top-level statement: the function itself, or its class."""
    node: ast.FunctionDef

    def has_decorator(self, name: str) -> bool:
        return any(ast.unparse(node).endswith(name) for node in self.node.decorator_list)


def find_modifying_queries(names: Names, state: str, *, has_snapshot: bool) -> Iterator[Finding]:
    """Search a State's queries.

    :param state: the name of the State's class
    :param has_snapshot: it has its own `snapshot`, so what that does not read may be a cache
    """
    search = _Search(names, state)
    for function in search.all_methods():
        decorators = function.node.decorator_list
        targets = (t for node in decorators for t in names.resolve(function.path, node, set()))
        if any(target.startswith("wraft.") and target.endswith(".query") for target in targets):
            search.call(function, [frozenset({_Origin(_STATE)})], {})
    snapshots = search.methods["snapshot"]
    saved = {ast.unparse(node) for method in snapshots for node in ast.walk(method.node)}
    for finding in search.findings.values():
        if not finding.name.startswith(".") and (not has_snapshot or finding.name in saved):
            yield finding._replace(message=_QUERY)


def find_changed_globals(names: Names, state: str) -> Iterator[Finding]:
    """Search a State's commands and hooks.

    :param state: the name of the State's class
    """
    search = _Search(names, state)
    for function in search.all_methods():
        if is_entry_point(function.node):
            search.call(function, search.receiver(function, frozenset({_Origin(_STATE)})), {})
    for finding in search.findings.values():
        if finding.name.startswith("."):
            yield finding._replace(name=finding.name[1:], message=_GLOBAL)


class _Search:
    """The author's functions, and the modifications in those that were called so far."""

    def __init__(self, names: Names, state: str) -> None:
        self.names, self.state = names, state
        self.findings: dict[tuple[ast.AST, str], Finding] = {}
        """Each has the `_Origin.root` as its name, and no message yet."""
        self.methods: defaultdict[str, list[_Function]] = defaultdict(list)
        self.classes: dict[ast.stmt, str] = {}
        """The target of each class."""
        self._results: dict[object, _Value] = {}
        for target, statement in names.definitions.items():
            if isinstance(statement, ast.ClassDef):
                self.classes[statement] = target
                for node in statement.body:
                    if isinstance(node, ast.FunctionDef):
                        method = _Function(names.path_of(target), statement, node)
                        self.methods[node.name].append(method)

    def all_methods(self) -> list[_Function]:
        return [method for methods in self.methods.values() for method in methods]

    def is_own(self, target: str) -> bool:
        """Whether this is the author's, and not just another name for a library's object."""
        match self.names.definitions.get(target):
            case ast.Assign(value=value):
                others = self.names.resolve(self.names.path_of(target), value, ())
                return all(other.startswith(".") for other in others)
        return target.startswith(".")

    def receiver(self, method: _Function, owner: _Value) -> list[_Value]:
        """Return the implicit first argument of a method, if it has one."""
        if method.has_decorator("classmethod"):
            return [frozenset({_Origin(self.classes[method.statement])})]
        is_on_class = _Origin(self.classes[method.statement]) in owner
        return [] if is_on_class or method.has_decorator("staticmethod") else [owner]

    def call(
        self, function: _Function, arguments: Sequence[_Value], keywords: dict[str, _Value]
    ) -> _Value:
        """Search a function, and return its result."""
        signature = function.node.args
        parameters = [parameter.arg for parameter in (*signature.posonlyargs, *signature.args)]
        variables = dict.fromkeys(variables_in(function.node), _COPY)
        if not is_command(function.node):  # A command gets a copy of its default.
            for name, default in zip(parameters[::-1], signature.defaults[::-1], strict=False):
                if isinstance(default, ast.List | ast.Dict | ast.Set | ast.Call):
                    variables[name] = frozenset({_Origin(f".the default of `{name}`")})
        variables |= dict(zip(parameters, arguments, strict=False))
        variables |= {name: value for name, value in keywords.items() if name in variables}
        key = function.node, frozenset(variables.items())
        if key not in self._results:
            self._results[key] = _COPY  # for a recursive call
            frame = _Frame(self, function, variables)
            frame.run(function.node.body)
            self._results[key] = frame.result
        return self._results[key]


class _Frame:
    """One call of a function."""

    def __init__(self, search: _Search, function: _Function, variables: dict[str, _Value]) -> None:
        self._search, self._function, self._variables = search, function, variables
        self.result = _COPY

    # --- statements ----------------------------------------------------------------------------

    def run(self, nodes: Iterable[ast.AST]) -> None:
        for node in nodes:
            if not is_logging(node):
                self._step(node)

    def _step(self, node: ast.AST) -> None:
        match node:
            case ast.Assign(targets, source):
                value = self._value(source)
                for target in targets:
                    self._assign(target, value)
            case ast.expr() if isinstance(getattr(node, "ctx", None), ast.Store | ast.Del):
                self._assign(node, _COPY)
            case ast.AnnAssign(target, _, annotated):
                self._assign(target, self._value(annotated) if annotated else _COPY)
            case ast.AugAssign():
                self._augment(node)
            case ast.Expr(ast.Call() as call):
                self._call(call, is_statement=True)
            case ast.MatchAs(_, str(name)):
                self._variables[name] = _COPY
            case ast.expr():
                self._value(node)
            case _:
                self._control(node)

    def _control(self, node: ast.AST) -> None:
        match node:
            case ast.For():
                self._iterate(node.target, node.iter)
                self.run([*node.body, *node.orelse])
            case ast.If(test, body, orelse):
                self._value(test)
                self._branch([body, orelse])
            case ast.Match(subject, cases):
                self._value(subject)
                self._branch([[case.pattern, *case.body] for case in cases])
            case ast.Return(ast.expr() as source):
                self.result |= self._value(source)
            case ast.FunctionDef():
                self._inner(node).run(node.body)
            case _ if not isinstance(node, ast.ClassDef):
                self.run(ast.iter_child_nodes(node))

    def _branch(self, branches: Sequence[Sequence[ast.AST]]) -> None:
        before, after = self._variables, []
        for branch in branches:
            self._variables = dict(before)
            self.run(branch)
            if not branch or not isinstance(branch[-1], ast.Return | ast.Raise | ast.Continue):
                after.append(self._variables)
        self._variables = {}
        for name, old in before.items():
            ends = [end[name] for end in after]
            # If one branch makes a copy, its condition may rule out the others.
            replaced = _COPY.union(*(old - end for end in ends))
            self._variables[name] = _COPY.union(*ends) - replaced

    def _inner(self, scope: ast.AST) -> _Frame:
        variables = self._variables | dict.fromkeys(variables_in(scope), _COPY)
        return _Frame(self._search, self._function, variables)

    def _assign(self, target: ast.expr, value: _Value) -> None:
        match target:
            case ast.Name(name) if name in self._variables:
                self._variables[name] = value
            case ast.Name(name):
                self._modify(target, self._value(ast.Name(name, ast.Load())) or _global(name))
            case ast.Tuple(parts) | ast.List(parts):
                for part in parts:
                    self._assign(part, _item_of(value))
            case ast.Starred(inner):
                self._assign(inner, _COPY)
            case ast.Attribute(owner, name):
                self._modify(target, _field_of(self._value(owner), name))
                self._forget_contents(owner)
            case ast.Subscript(owner, index):
                self._value(index)
                self._modify(target, self._value(owner))
                self._forget_contents(owner)

    def _forget_contents(self, container: ast.expr) -> None:
        """A shallow copy in which something was replaced may no longer hold the original's part."""
        while isinstance(container, ast.Attribute | ast.Subscript):
            container = container.value
        if isinstance(container, ast.Name) and (value := self._variables.get(container.id)):
            self._variables[container.id] = frozenset(o for o in value if not o.layers)

    def _augment(self, node: ast.AugAssign) -> None:
        """Only the other operand reveals whether `+=` modifies a variable's object."""
        self._value(node.value)
        is_in_place = isinstance(node.value, ast.List | ast.ListComp | ast.Dict | ast.DictComp)
        if is_in_place and isinstance(node.target, ast.Name) and node.target.id in self._variables:
            self._modify(node.target, self._variables[node.target.id])
        else:
            self._assign(node.target, _COPY)

    def _iterate(self, target: ast.expr, source: ast.expr) -> None:
        match target, source:
            case ast.Tuple(parts), ast.Call(ast.Name("zip"), sources) if len(parts) == len(sources):
                for part, inner in zip(parts, sources, strict=True):
                    self._iterate(part, inner)
            case _:
                self._assign(target, _item_of(self._value(source)))

    def _modify(self, node: ast.AST, value: _Value) -> None:
        path, statement, _ = self._function
        for root, layers in sorted(value):
            if not layers:
                self._search.findings[node, root] = Finding(path, statement, node, root, "")

    # --- expressions ---------------------------------------------------------------------------

    def _value(self, node: ast.expr) -> _Value:
        value = _COPY
        match node:
            case ast.Name(name) if name in self._variables:
                value = self._variables[name]
            case ast.Name() | ast.Attribute() if targets := self._targets(node):
                value = frozenset(map(_Origin, filter(self._search.is_own, targets)))
            case ast.Attribute():
                value = self._attribute(node)
            case ast.Subscript(owner, index):
                self._value(index)
                select = _shallow_copy if isinstance(index, ast.Slice) else _item_of
                value = select(self._value(owner))
            case ast.Call():
                value = self._call(node, is_statement=False)
            case ast.NamedExpr(target, source):
                value = self._variables[target.id] = self._value(source)
            case ast.BoolOp(_, options):
                value = _COPY.union(*map(self._value, options))
            case ast.IfExp(test, body, orelse):
                self._value(test)
                value = self._value(body) | self._value(orelse)
            case ast.ListComp() | ast.SetComp() | ast.GeneratorExp() | ast.DictComp():
                value = self._comprehension(node)
            case ast.Lambda(_, body):
                self._inner(node).run([body])
            case _:
                self.run(ast.iter_child_nodes(node))
        return value

    def _targets(self, node: ast.expr) -> list[str]:
        return self._search.names.resolve(self._function.path, node, self._variables)

    def _comprehension(self, node: Comprehension) -> _Value:
        outer = self._variables
        self._variables = dict.fromkeys(variables_in(node), _COPY) | outer
        for generator in node.generators:
            self._iterate(generator.target, generator.iter)
            self.run(generator.ifs)
        element, is_unpacked = element_of(node)
        item = self._value(element)
        self._variables = outer
        return _shallow_copy(item) if is_unpacked else _wrapped(item)

    def _attribute(self, node: ast.Attribute) -> _Value:
        owner = self._value(node.value)
        methods = self._methods(node, owner)
        if properties := [method for method in methods if method.has_decorator("property")]:
            is_known = len(methods) == 1 and not properties[0].has_decorator("cached_property")
            return self._search.call(properties[0], [owner], {}) if is_known else _COPY
        statement = self._function.statement
        if ast.unparse(node.value) == "self" and _is_class_variable(statement, node.attr):
            return frozenset({_Origin(f"{self._search.classes[statement]}.{node.attr}")})
        return _item_of(_field_of(owner, node.attr))

    def _methods(self, node: ast.Attribute, owner: _Value) -> list[_Function]:
        """Return the author's methods that an attribute may stand for."""
        search, statement = self._search, self._function.statement
        methods = search.methods.get(node.attr, [])
        receiver = ast.unparse(node.value)
        if receiver == "super()":
            return [method for method in methods if method.statement is not statement]
        if receiver in ("self", "cls"):
            return [method for method in methods if method.statement is statement] or methods
        targets = self._targets(node.value)
        if named := [method for method in methods if search.classes[method.statement] in targets]:
            return named
        in_state = [m for m in methods if getattr(m.statement, "name", "") == search.state]
        if _Origin(_STATE) in owner:
            return in_state or methods
        return [method for method in methods if method not in in_state]

    # --- calls ---------------------------------------------------------------------------------

    def _call(self, node: ast.Call, *, is_statement: bool) -> _Value:
        arguments = list(map(self._value, node.args))
        keywords = {keyword.arg or "": self._value(keyword.value) for keyword in node.keywords}
        if any(isinstance(argument, ast.Starred) for argument in node.args):
            arguments = []
        targets = self._targets(node.func)
        for target in targets:
            if target in self._search.names.definitions:
                return self._call_definition(target, arguments, keywords)
        name = (targets[0] if targets else ast.unparse(node.func)).rpartition(".")[2]
        if name in _MODIFY_ARGUMENT and arguments and name not in self._search.methods:
            self._modify(node, arguments[0])
        is_foreign = bool(targets) and not targets[0].startswith(".")
        if is_foreign or not isinstance(node.func, ast.Attribute):
            return self._call_foreign(node, name, arguments)
        is_super = ast.unparse(node.func.value) == "super()"
        owner = self._variables.get("self", _COPY) if is_super else self._value(node.func.value)
        methods = self._methods(node.func, owner)
        is_on_self = is_super or ast.unparse(node.func.value) in ("self", "cls")
        if len(methods) == 1 and (is_on_self or name not in _BUILT_IN):
            arguments = [*self._search.receiver(methods[0], owner), *arguments]
            return self._search.call(methods[0], arguments, keywords)
        if (is_statement and name in _MODIFY_AS_STATEMENT) or (name in _MODIFY and not methods):
            self._modify(node, owner)
            if name == "update":
                self._forget_contents(node.func.value)
        return _COPY if methods else _result_of_method(name, owner)

    def _call_definition(
        self, target: str, arguments: list[_Value], keywords: dict[str, _Value]
    ) -> _Value:
        search = self._search
        statement = search.names.definitions[target]
        if isinstance(statement, ast.FunctionDef):
            function = _Function(search.names.path_of(target), statement, statement)
            result = search.call(function, arguments, keywords)
            return _COPY if statement.decorator_list else result
        for method in search.methods["__init__"]:
            if method.statement is statement:
                search.call(method, [_COPY, *arguments], keywords)
        for method in search.methods["__post_init__"]:
            if method.statement is statement:
                search.call(method, [_COPY], {})
        return _COPY

    def _call_foreign(self, node: ast.Call, name: str, arguments: list[_Value]) -> _Value:
        """Return the result of a builtin or of a library's function."""
        if not arguments or name in self._variables:
            return _COPY
        if name == "next" and isinstance(node.args[0], ast.Name):  # as on an `itertools.count`
            self._modify(node, arguments[0])
        if name == "type" and ast.unparse(node.args[0]) == "self":
            return _global(self._search.classes.get(self._function.statement, "")[1:])
        if name in ("next", "getattr") or (name in ("min", "max") and len(arguments) == 1):
            return _item_of(arguments[0])
        if name == "enumerate":
            return _wrapped(_shallow_copy(arguments[0]))
        is_copy = name in _SHALLOW_COPIES and not (name == "dict" and node.keywords)
        return _shallow_copy(arguments[-1]) if is_copy else _COPY


def _result_of_method(name: str, owner: _Value) -> _Value:
    if name in ("get", "setdefault"):
        return _item_of(owner)
    if name == "items":
        return _wrapped(_shallow_copy(owner))
    return _shallow_copy(owner) if name in ("values", "copy") else _COPY


def _global(name: str) -> _Value:
    return frozenset({_Origin(f".{name}")})


def _field_of(value: _Value, name: str) -> _Value:
    """Name the field, if this is the whole State."""
    return frozenset(o._replace(root=f"{_STATE}.{name}") if o.root == _STATE else o for o in value)


def _item_of(value: _Value) -> _Value:
    return frozenset(_Origin(root, max(layers - 1, 0)) for root, layers in value)


def _wrapped(value: _Value) -> _Value:
    return frozenset(_Origin(root, layers + 1) for root, layers in value if layers < _MAX_LAYERS)


def _shallow_copy(value: _Value) -> _Value:
    return _wrapped(_item_of(value))


def _is_class_variable(statement: ast.stmt, name: str) -> bool:
    for node in statement.body if isinstance(statement, ast.ClassDef) else ():
        match node:
            case ast.AnnAssign(ast.Name(found), annotation, ast.expr()) if found == name:
                return "ClassVar" in ast.unparse(annotation)
            case ast.Assign([ast.Name(found)]) if found == name:
                return name.isupper()
    return False
