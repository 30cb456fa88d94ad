"""Refuses an app that the page's Python cannot run, although the developer's newer one can."""

import ast
import builtins
from collections.abc import Iterator, Mapping
from importlib.util import resolve_name
from typing import Final

import msgspec

from wraft.web._tools.builder import BuildError

REPORT: Final = "python.json"
"""The file in which `compile.mjs` reports on a wheel."""

_INTERACTIVE: Final = frozenset({"_", "copyright", "credits", "exit", "help", "license", "quit"})


class Report(msgspec.Struct):
    """What the page's Python has found."""

    errors: dict[str, tuple[int, str]]
    """The line and the message for each file that it cannot compile."""
    builtins: set[str]


def check_runs(entry: str, files: Mapping[str, bytes], reports: list[Report], python: str) -> None:
    """Check the modules that an app always imports. The others may be meant for other Pythons.

    :param entry: the app's first module
    :param files: those of its wheels
    :raises BuildError: it names each line
    """
    errors = {file: error for report in reports for file, error in report.errors.items()}
    missing = set(dir(builtins)).difference(_INTERACTIVE, *(report.builtins for report in reports))
    sources = {file: source for file, source in files.items() if file.endswith(".py")}
    suspects = errors.keys() | {
        file for file in sources if any(name.encode() in sources[file] for name in missing)
    }
    problems = []
    for file, tree in _imported(entry, sources) if suspects else ():
        if file in errors:
            problems.append("{}:{}: {}".format(file, *errors[file]))
        elif file in suspects:
            problems += [
                f"{file}:{node.lineno}: it has no {node.id}" for node in _uses(tree, missing)
            ]
    if problems:
        raise BuildError(
            f"A page runs Python {python}, which cannot run these lines. Write them without the "
            "features of later versions:\n  " + "\n  ".join(dict.fromkeys(problems))
        )


def _imported(entry: str, sources: Mapping[str, bytes]) -> Iterator[tuple[str, ast.Module]]:
    modules = [entry]
    for module in modules:
        path = module.replace(".", "/")
        found = [module.rpartition(".")[0]]
        for file in sources.keys() & {f"{path}.py", f"{path}/__init__.py"}:
            try:
                tree = ast.parse(sources[file])
            except SyntaxError, ValueError:
                tree = ast.Module([], [])
            yield file, tree
            package = file.rpartition("/")[0].replace("/", ".")
            for node in _unconditional(tree):
                if isinstance(node, ast.Import):
                    found += [alias.name for alias in node.names]
                elif isinstance(node, ast.ImportFrom) and node.level <= len(package.split(".")):
                    relative = "." * node.level * bool(package) + (node.module or "")
                    origin = resolve_name(relative, package)
                    found += [origin, *(f"{origin}.{alias.name}" for alias in node.names)]
        modules += [name for name in dict.fromkeys(found) if name not in modules]


def _uses(tree: ast.Module, names: set[str]) -> Iterator[ast.Name]:
    """Yield the uses of these builtins, unless the module has its own."""
    for node in ast.walk(tree):
        is_bound = not isinstance(getattr(node, "ctx", None), ast.Load)
        bound = (getattr(node, field, None) for field in ("id", "name", "asname", "arg"))
        names = names.difference(bound) if is_bound and not isinstance(node, ast.keyword) else names
    return (n for n in _unconditional(tree) if isinstance(n, ast.Name) and n.id in names)


def _unconditional(node: ast.AST) -> Iterator[ast.AST]:
    """Like `ast.walk`, without the code that a test of the environment may skip."""
    yield node
    tests = "version_info", "platform", "TYPE_CHECKING", "__name__"
    if isinstance(node, ast.If) and any(word in ast.unparse(node.test) for word in tests):
        return
    if isinstance(node, ast.Try) and any("NameError" in ast.dump(case) for case in node.handlers):
        return
    for child in ast.iter_child_nodes(node):
        yield from _unconditional(child)
