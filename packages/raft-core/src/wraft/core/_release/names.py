"""Resolves the names in a State's code, for every check that reads it.

A *target* is the dotted name of what an expression stands for, such as "time.time". The author's
modules, and what they define, begin with a dot: ".shop.rules.LIMIT".
"""

import ast
from collections.abc import Container, Iterator, Mapping

from wraft.core._release.fingerprint import bound_names, module_of
from wraft.core._release.nodes import Function


class Names:
    """The parsed modules of a State.

    :param files: see `Code.files`
    """

    def __init__(self, files: Mapping[str, str]) -> None:
        self.trees = {path: ast.parse(text) for path, text in files.items()}
        self.definitions: dict[str, ast.stmt] = {}
        """The last top-level statement that defines each of the author's globals, by target."""
        self._paths = {_target_of(path): path for path in files}
        self._imports: dict[str, list[str]] = {}
        """The targets of each imported name. `.shop.*` has the modules of its star imports."""
        for module, path in self._paths.items():
            for statement in self.trees[path].body:
                imports = [pair for node in ast.walk(statement) for pair in _imports_of(node)]
                for name, target in imports:
                    self._imports.setdefault(f"{module}.{name}", []).append(target)
                for name in set(bound_names([statement])).difference(dict(imports)):
                    self.definitions[f"{module}.{name}"] = statement

    def resolve(self, path: str, node: ast.AST, variables: Container[str]) -> list[str]:
        """Return the targets that an expression may have. A variable or a builtin has none.

        :param path: the file that contains it
        :param variables: the local names there, which hide globals such as `time` or `choice`
        """
        match node:
            case ast.Name(name, ast.Load()) if name not in variables:
                return self._global(_target_of(path), name, frozenset())
            case ast.Attribute(owner, name) | ast.Call(
                ast.Name("getattr"), [owner, ast.Constant(str(name)), *_]
            ):
                bases = self.resolve(path, owner, variables)
                return [found for base in bases for found in self._member(base, name, frozenset())]
        return []

    def path_of(self, target: str) -> str:
        """Return the file of one of the `definitions`."""
        return self._paths[target.rpartition(".")[0]]

    def _member(self, owner: str, name: str, seen: frozenset[str]) -> list[str]:
        found = self._global(owner, name, seen) if owner in self._paths else []
        return found or [f"{owner}.{name}"]

    def _global(self, module: str, name: str, seen: frozenset[str]) -> list[str]:
        """Follow imports, since one of the author's modules may pass on `time` to another."""
        own = f"{module}.{name}"
        if own in seen:
            return []
        seen |= {own}
        found = [own] if own in self.definitions else []
        for target in self._imports.get(own, ()):
            owner, dot, last = target.rpartition(".")
            found += self._member(owner, last, seen) if dot else [target]
        if found:
            return found
        origins = [target.removesuffix(".*") for target in self._imports.get(f"{module}.*", ())]
        for origin in filter(self._paths.__contains__, origins):
            found += self._global(origin, name, seen)
        return found or [f"{origin}.{name}" for origin in origins if origin not in self._paths]


def variables_in(node: ast.AST) -> set[str]:
    """Return the local names of a function, lambda or comprehension. Other nodes have none."""
    if generators := getattr(node, "generators", None):
        return set(bound_names(generator.target for generator in generators))
    if not isinstance(node, Function):
        return set()
    names = set(bound_names(ast.iter_child_nodes(node)))
    for child in ast.walk(node):
        names.difference_update(dict(_imports_of(child)))
        if isinstance(child, ast.Global):
            names.difference_update(child.names)
    return names | {child.arg for child in ast.walk(node.args) if isinstance(child, ast.arg)}


def imported_by(statement: ast.Import | ast.ImportFrom, alias: ast.alias) -> str:
    """Return the target of one name in an import statement."""
    if isinstance(statement, ast.Import):
        return alias.name
    # In extracted code, a relative import begins at the folder that has the author's modules.
    name = ".".join(filter(None, [statement.module, alias.name]))
    return f".{name}" if statement.level else name


def _imports_of(node: ast.AST) -> Iterator[tuple[str, str]]:
    """Yield each name that an import statement binds, with its target."""
    if isinstance(node, ast.Import | ast.ImportFrom):
        for alias in node.names:
            if isinstance(node, ast.Import) and not alias.asname:
                package = alias.name.partition(".")[0]
                yield package, package
            else:
                yield alias.asname or alias.name, imported_by(node, alias)


def _target_of(path: str) -> str:
    return f".{module_of(path)}"
