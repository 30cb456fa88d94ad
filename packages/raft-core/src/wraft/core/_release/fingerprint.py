"""Extracts the code that a State uses from its author's modules, and computes its fingerprint.

Starting at the State's class, it keeps each top-level statement that defines or modifies a name
that the kept statements use. A *path* is a dotted name, such as `shop.rules.LIMIT`.

Clusters store fingerprints, so a change to what is kept or hashed is a change of format. That is
also why this reads the source instead of following live objects, as `reachable` does: a
fingerprint must not depend on the version of Python or on what has run, and a release needs the
text itself.
"""

import ast
import re
from collections.abc import Iterable, Iterator, Mapping
from hashlib import sha256
from importlib.util import resolve_name
from itertools import groupby
from pathlib import Path
from typing import Final, NamedTuple

from wraft.core._files.sources import Sources, root_of
from wraft.core._release.nodes import Comprehension, Definition, Function, Import

LOGGING: Final = re.compile(r"debug|info|warning|error|exception|critical|setLevel|addHandler")
_MODIFY_ARGUMENT: Final = frozenset({"setattr", "delattr", "insort", "heappush", "heapify"})
_DECIMAL_CONTEXT: Final = frozenset({"decimal.getcontext", "decimal.setcontext"})


class Code(NamedTuple):
    """A self-contained copy of a State's code."""

    state: str
    """The class, "module:Class"."""
    files: Mapping[str, str]
    """The modules by file name, such as "shop/state.py". They import each other relatively."""
    deferred: tuple[str, ...] = ()
    """The modules that a function imports when it runs. Only `extract` finds them."""
    imports: tuple[tuple[str, str, str], ...] = ()
    """Likewise for the imports outside functions: the importer, the name bound, and its path."""

    def modules(self) -> dict[str, str]:
        """Return the name of the module in each file."""
        return {file: module_of(file) for file in self.files}

    def fingerprint(self) -> str:
        """Return a hash that ignores layout, Python's version, and the name of the module."""
        main, _, name = self.state.partition(":")
        modules = sorted(
            (_neutral(module_of(file), main), _canonical(_sorted_imports(body), main))
            for file, text in self.files.items()
            if (body := ast.parse(text).body)
        )
        return sha256(ascii((name, modules)).encode()).hexdigest()[:16]


def extract(sources: Sources, name: str) -> Code | None:
    """Return the code of the class with this qualified name, or None if it has no source.

    :raises SyntaxError: a file is not valid Python
    """
    selection, outermost = _Selection(sources), name.partition(".")[0]
    main = selection.module(sources.module)
    if main is None:
        return None
    if outermost not in main.definitions:
        main.add(main.script)
    if outermost not in main.definitions:
        return None
    selection.use_global(main, outermost)
    selection.keep_modifications()
    deferred = tuple(sorted(selection.deferred - {sources.module}))
    return Code(f"{sources.module}:{name}", selection.files(), deferred, tuple(selection.imports))


def module_of(file: str) -> str:
    """Return the name of the module in one of `Code.files`."""
    return file.removesuffix(".py").removesuffix("/__init__").replace("/", ".")


# --- selecting statements -------------------------------------------------------------------------


class _Module:
    """The top-level statements of a module, with one import statement for each imported name."""

    def __init__(self, name: str, file: Path, source: bytes) -> None:
        self.name, self.file = name, file
        self.statements: list[ast.stmt] = []
        self.definitions: dict[str, list[ast.stmt]] = {}
        self.script: list[ast.stmt] = []
        """What runs only if this is the main module."""
        self.add(ast.parse(source, file).body)

    def add(self, statements: Iterable[ast.stmt]) -> None:
        for statement in statements:
            match statement:
                case ast.If(ast.Compare(ast.Name("__name__"), [ast.Eq()]), body, orelse):
                    self.script += body
                    self.add(orelse)
                case ast.Import([_, _, *_] as names):
                    self.add(ast.Import([name]) for name in names)
                case ast.ImportFrom(module, [_, _, *_] as names, level):
                    self.add(ast.ImportFrom(module, [name], level) for name in names)
                case _:
                    self.statements.append(statement)
                    for name in bound_names([statement]):
                        self.definitions.setdefault(name, []).append(statement)

    def origin(self, node: ast.ImportFrom) -> str:
        """Return the absolute name of the module that a statement imports from."""
        name = "." * node.level + (node.module or "")
        try:
            return resolve_name(name, ".".join(self.file.parent.parts))
        except ImportError:  # The author may catch this, to run the module as a script.
            return node.module or ""

    def target(self, node: Import, alias: ast.alias) -> str:
        """Return the path of what an import binds."""
        if isinstance(node, ast.ImportFrom):
            return f"{self.origin(node)}.{alias.name}".removesuffix(".*")
        return alias.name if alias.asname else alias.name.partition(".")[0]


class _Selection:
    """The statements that are kept so far."""

    def __init__(self, sources: Sources) -> None:
        self._sources = sources
        self._parsed: dict[str, _Module | None] = {}
        self._included: list[_Module] = []
        self._kept: set[ast.stmt] = set()
        self._followed: set[tuple[_Module, str]] = set()
        self._used = set(_DECIMAL_CONTEXT)
        """The paths of the globals that kept statements use."""
        self.deferred: set[str] = set()
        self.imports: list[tuple[str, str, str]] = []
        """A module's own imports come after the first import of that module."""

    def module(self, name: str) -> _Module | None:
        """Return a module, if it is the author's."""
        if name not in self._parsed:
            sources, self._parsed[name] = self._sources, None
            if name and (file := sources.file_of(name)):
                relative = file.relative_to(root_of(name, file))
                self._parsed[name] = _Module(name, relative, sources.read(file))
        return self._parsed[name]

    def use_global(self, module: _Module, path: str) -> None:
        """Keep what defines a path within a module. An empty path stands for the whole module."""
        if (module, path) in self._followed:
            return
        self._followed.add((module, path))
        self._include(module)
        if path in {"", "globals", "eval"}:
            for name in module.definitions:
                self.use_global(module, name)
        name, dot, rest = path.partition(".")
        self._used.add(f"{module.name}.{name}")
        for statement in module.definitions.get(name, ()):
            self._keep(module, statement)
            if isinstance(statement, Import):
                self._use(module.target(statement, statement.names[0]) + dot + rest)
        for statement in module.definitions.get("*", ()):
            if not isinstance(statement, ast.ImportFrom):
                self._keep(module, statement)
            elif not (origin := module.origin(statement)).startswith("wraft.web"):
                self._keep(module, statement)
                self._use(f"{origin}.{path}")

    def keep_modifications(self) -> None:
        """Keep the statements that modify a used global during the import."""
        modified: dict[ast.stmt, set[str]] = {}
        count = 0
        while count != len(self._kept):
            count = len(self._kept)
            for module in self._included:
                for statement in module.statements:
                    if statement not in modified:
                        modified[statement] = set(self._modified(module, statement, set()))
                    if modified[statement] & self._used:
                        self._keep(module, statement)

    def files(self) -> dict[str, str]:
        """Return `Code.files`."""
        files: dict[str, str] = {}
        for module in self._included:
            tree = ast.Module(
                [statement for statement in module.statements if statement in self._kept], []
            )
            copy = _Copier(module, self._sources).visit(tree)
            files[module.file.as_posix()] = ast.unparse(copy) + "\n"
            for parent in module.file.parents[:-1]:
                files.setdefault((parent / "__init__.py").as_posix(), "")
        return dict(sorted(files.items()))

    def _split(self, path: str) -> tuple[_Module | None, str]:
        """Return the author's module that a path leads into, and the path within it."""
        parts = path.split(".")
        for end in range(len(parts), 0, -1):
            if module := self.module(".".join(parts[:end])):
                return module, ".".join(parts[end:])
        return None, path

    def _use(self, path: str) -> None:
        module, rest = self._split(path)
        if module is None:
            return
        self.use_global(module, rest)
        above, _, name = module.name.rpartition(".")
        if (package := self.module(above)) and name in package.definitions:
            # After `from .tidy import tidy`, the package's attribute is not the module.
            self.use_global(package, name)

    def _include(self, module: _Module) -> None:
        if module not in self._included:
            self._included.append(module)
            for statement in module.statements:
                if isinstance(statement, ast.ImportFrom) and statement.module == "__future__":
                    self._kept.add(statement)

    def _keep(self, module: _Module, statement: ast.stmt) -> None:
        if statement in self._kept:
            return
        self._kept.add(statement)
        for path in _free(statement) | _quoted_types(statement):
            self.use_global(module, path)
        for node in ast.walk(statement):
            if not isinstance(node, Import):
                continue
            for alias in node.names:
                path = alias.name if isinstance(node, ast.Import) else module.target(node, alias)
                if is_executed := node in _executed(statement):
                    self.imports.append((module.name, next(bound_names([alias])), path))
                if imported := self._split(path)[0]:
                    self._include(imported)
                    if not is_executed:
                        self.deferred.add(imported.name)
                if node is not statement:
                    self._use(path)

    def _resolve(self, module: _Module, path: str) -> tuple[_Module | None, str]:
        """Follow imports to the module that defines a global, as `_split` returns it."""
        seen: set[ast.stmt] = set()
        found: _Module | None = module
        while found:
            name, dot, rest = path.partition(".")
            statement = found.definitions.get(name, [None])[0]
            if not isinstance(statement, Import) or statement in seen:
                return found, name
            seen.add(statement)
            found, path = self._split(found.target(statement, statement.names[0]) + dot + rest)
        return None, ".".join(path.split(".")[:2])

    def _modified(self, module: _Module, code: ast.AST, seen: set[ast.AST]) -> Iterator[str]:
        """Yield the paths of the globals that running a statement evidently modifies."""
        if code in seen:
            return
        seen.add(code)
        if isinstance(code, Import):
            yield from self._modified_by_import(module, code, seen)
            return
        nodes = list(_executed(code))
        paths = [path for node in nodes for path in _written(node)]
        if paths and isinstance(code, ast.For):  # It may modify the items.
            paths += _free(code.iter)
        yield from self._effects(module, nodes, paths, set(), seen)

    def _modified_by_import(
        self, module: _Module, node: Import, seen: set[ast.AST]
    ) -> Iterator[str]:
        """Importing a module runs it, and a plugin may then add itself to a table."""
        alias = node.names[0]
        path = alias.name if isinstance(node, ast.Import) else module.target(node, alias)
        if imported := self.module(path):
            for statement in imported.statements:
                for name in self._modified(imported, statement, seen):
                    if name.rpartition(".")[0] != imported.name:
                        yield name

    def _effects(
        self,
        module: _Module,
        nodes: list[ast.AST],
        written: list[str],
        local: set[str],
        seen: set[ast.AST],
    ) -> Iterator[str]:
        """Resolve the written paths, and add those of the functions that the nodes call."""
        for callee, arguments in (call for node in nodes for call in _calls(node)):
            if callee.partition(".")[0] in local:
                continue
            owner, name = self._resolve(module, callee)
            if owner is None:
                continue
            for function in _functions(owner.definitions.get(name, []), callee):
                inner = list(ast.walk(function))
                paths = [path for node in inner for path in _written(node)]
                parameters = {node.arg for node in inner if isinstance(node, ast.arg)}
                changed = parameters & {path.partition(".")[0] for path in paths}
                if changed - {"self", "cls"}:
                    written += [
                        _path_of(argument)
                        for argument in arguments
                        if not isinstance(argument, ast.Call)
                    ]
                if "cls" in changed:
                    written.append(callee)
                if function not in seen:
                    seen.add(function)
                    names = parameters | _locals(function)
                    yield from self._effects(owner, inner, paths, names, seen)
        for path in written:
            if path and path.partition(".")[0] not in local:
                owner, name = self._resolve(module, path)
                yield f"{owner.name}.{name}" if owner else name


# --- what a statement does with names -------------------------------------------------------------


def _executed(node: ast.AST) -> Iterator[ast.AST]:
    """Like `ast.walk`, but without the inside of functions."""
    yield node
    if not isinstance(node, Function):
        for child in ast.iter_child_nodes(node):
            yield from _executed(child)


def bound_names(nodes: Iterable[ast.AST]) -> Iterator[str]:
    """Yield the names that these nodes bind in their own scope."""
    for node in nodes:
        if isinstance(node, ast.alias):
            yield node.asname or node.name.partition(".")[0]
        elif isinstance(node, ast.Name) and not isinstance(node.ctx, ast.Load):
            yield node.id
        elif isinstance(name := getattr(node, "name", None), str):
            yield name
        if not isinstance(node, (Definition, ast.Lambda, ast.comprehension)):
            yield from bound_names(ast.iter_child_nodes(node))


def _locals(function: Function) -> set[str]:
    names = set(bound_names(ast.iter_child_nodes(function)))
    names |= {node.arg for node in ast.iter_child_nodes(function.args) if isinstance(node, ast.arg)}
    return names.difference(*(n.names for n in ast.walk(function) if isinstance(n, ast.Global)))


def _free(node: ast.AST) -> set[str]:
    """Return the paths that a node reads from outside of its functions and comprehensions."""
    if isinstance(node, ast.Name):
        return {node.id} if isinstance(node.ctx, ast.Load) else set()
    if isinstance(node, ast.Attribute):
        base = node.value
        while isinstance(base, ast.Attribute):
            base = base.value
        return {_path_of(node)} if isinstance(base, ast.Name) else _free(base)
    paths = {path for child in ast.iter_child_nodes(node) for path in _free(child)}
    if isinstance(node, Function):
        local, outside = _locals(node), [node.args, *getattr(node, "decorator_list", ())]
    elif isinstance(node, Comprehension):
        local = set(bound_names(generator.target for generator in node.generators))
        outside = [node.generators[0].iter]
    else:
        return paths
    return {path for path in paths if path.partition(".")[0] not in local}.union(
        *map(_free, outside)
    )


def _quoted_types(statement: ast.stmt) -> set[str]:
    """Return the paths in forward references, such as `list["Item"]`."""
    todo: list[ast.AST] = [node for node in _executed(statement) if isinstance(node, ast.Subscript)]
    for node in ast.walk(statement):
        if annotation := getattr(node, "annotation", None) or getattr(node, "returns", None):
            is_alias = _path_of(annotation).endswith("TypeAlias")
            todo.append(node if is_alias else annotation)
    paths: set[str] = set()
    while todo:
        match node := todo.pop():
            case ast.Constant(str(text)):
                paths.update(re.findall(r"\w+(?:\.\w+)*", text))
            case ast.Call():
                pass
            case _ if not _path_of(node).endswith("Literal"):
                todo += ast.iter_child_nodes(node)
    return paths


def _path_of(node: ast.AST) -> str:
    """Return "a.b" for `a.b`, `a[0].b` and `a().b`, or "" if it starts with no name."""
    match node:
        case ast.Name(name):
            return name
        case ast.Attribute(value, name) if path := _path_of(value):
            return f"{path}.{name}"
        case ast.Subscript(value) | ast.Call(value):
            return _path_of(value)
    return ""


def _written(node: ast.AST) -> list[str]:
    """Return the paths that one node modifies, as a method does if its result is ignored."""
    match node:
        case ast.Global(names):
            return names
        case ast.Attribute() | ast.Subscript() if not isinstance(node.ctx, ast.Load):
            return [_path_of(node)]
        case ast.Expr(ast.Call(function, arguments)):
            owner, _, name = (path := _path_of(function)).rpartition(".")
            if name in _MODIFY_ARGUMENT:
                return list(map(_path_of, arguments[:1]))
            if name == "setcontext" or (owner and not LOGGING.fullmatch(name)):
                return [path]
        case ast.Call(ast.Attribute(value, "pop" | "setdefault")):
            return [_path_of(value)]
        case ast.FunctionDef() | ast.ClassDef():
            return [path for path in map(_path_of, node.decorator_list) if "." in path]
    return []


def _calls(node: ast.AST) -> Iterator[tuple[str, list[ast.expr]]]:
    """Yield the paths that one node calls, with the arguments."""
    if isinstance(node, ast.Call):
        yield _path_of(node.func), [*node.args, *(keyword.value for keyword in node.keywords)]
    for decorator in getattr(node, "decorator_list", ()):
        yield _path_of(decorator), getattr(decorator, "args", [])
    for base in getattr(node, "bases", ()):
        yield f"{_path_of(base)}.__init_subclass__", []


def _functions(definitions: list[ast.stmt], callee: str) -> Iterator[ast.FunctionDef]:
    """Yield the functions that a call runs. A coroutine is a program's work, not its setup."""
    name = callee.rpartition(".")[2]
    for definition in definitions:
        if isinstance(definition, ast.FunctionDef):
            yield definition
        elif isinstance(definition, ast.ClassDef):
            names = {"__init__", "__post_init__"} if name == definition.name else {name}
            yield from (
                f for f in definition.body if isinstance(f, ast.FunctionDef) and f.name in names
            )


# --- the copy and its canonical form --------------------------------------------------------------


class _Copier(ast.NodeTransformer):
    """Drops docstrings, and points the imports of the author's modules at their copies."""

    def __init__(self, module: _Module, sources: Sources) -> None:
        self._module, self._sources = module, sources
        self._level = len(module.file.parts)

    def generic_visit(self, node: ast.AST) -> ast.AST:
        if isinstance(node, Definition):
            node.body = [
                statement
                for statement in node.body
                if not (
                    isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)
                )
            ] or [ast.Pass()]
        return super().generic_visit(node)

    def visit_ImportFrom(self, node: ast.ImportFrom) -> ast.AST:
        origin = self._module.origin(node)
        if origin and any(map(self._sources.file_of, [origin, f"{origin}.{node.names[0].name}"])):
            return ast.ImportFrom(origin, node.names, self._level)
        return node

    def visit_Import(self, node: ast.Import) -> list[ast.AST]:
        made: list[ast.AST] = []
        for alias in node.names:
            if not self._sources.file_of(alias.name):
                made.append(ast.Import([alias]))
                continue
            parts = alias.name.split(".")
            steps = [(parts, alias.asname)]
            if len(parts) > 1 and not alias.asname:
                # `import a.b` binds `a`, which gets the attribute `b` when that is imported.
                steps = [(parts, "_submodule"), (parts[:1], None)]
            for (*above, last), asname in steps:
                names = [ast.alias(last, asname)]
                made.append(ast.ImportFrom(".".join(above) or None, names, self._level))
        return made


def _sorted_imports(statements: list[ast.stmt]) -> list[ast.stmt]:
    """Sort adjacent imports by the name that they bind, because formatters reorder them."""
    result: list[ast.stmt] = []
    for are_imports, group in groupby(statements, lambda statement: isinstance(statement, Import)):
        adjacent = list(group)
        if are_imports:
            adjacent.sort(key=lambda statement: list(bound_names([statement])))
        result += adjacent
    return result


def _neutral(module: str, main: str) -> str:
    """Return a module's name without the names of the State's module and package."""
    top, _, rest = module.partition(".")
    if module == main:
        return "<state>"
    return f"<package>.{rest}" if top == main.partition(".")[0] else module


def _canonical(node: object, main: str) -> str:
    """Like `ast.dump`, but without the empty fields, of which newer Pythons have more."""
    match node:
        case list():
            return f"[{','.join(_canonical(child, main) for child in node)}]"
        case ast.Constant(value) | ast.MatchSingleton(value):
            return ascii(value)
        case ast.ImportFrom(module, names, level) if level:
            return f"From({_neutral(module or '', main)},{_canonical(names, main)})"
        case ast.JoinedStr(values):  # Pythons differ in how they split the literal parts.
            parts: list[object] = []
            for part in values:
                parts += str(part.value) if isinstance(part, ast.Constant) else [part]
            return f"f{_canonical(parts, main)}"
        case ast.AST():
            fields = [(name, field) for name, field in sorted(ast.iter_fields(node)) if field]
            inner = ",".join(f"{name}={_canonical(field, main)}" for name, field in fields)
            return f"{type(node).__name__}({inner})"
    # In a list, None is a gap, such as a missing default, and not the constant.
    return "-" if node is None else ascii(node)
