"""Checks that a State can be released, and so does not read an environment variable, for example.

It reads the syntax tree of the code that the State uses, so it also finds a helper or a constant
in another of the author's modules. What only goes to a logger cannot affect the data.
"""

import ast
import inspect
from collections.abc import Iterator
from functools import cache
from typing import Final, NamedTuple

from wraft.core._commands import Problem, invalid_state, state_problems
from wraft.core._release.catalog import releases_of
from wraft.core._release.effects import Effect, find_effects
from wraft.core._release.fingerprint import Code, module_of
from wraft.core._release.syntax import imports_of, is_command, is_logging
from wraft.core._sources import sources_of
from wraft.core.interfaces import SnapshotState, State

_NEVER: Final = "{state} could never be updated, because it uses {name}, which"
_PAGE: Final = (
    f"{_NEVER} exists only in a page. Move that code to the view, so that the State uses neither "
    "wraft.web nor js"
)
_PICKLE: Final = (
    f"{_NEVER} finds classes by name and would mix those of different releases. Encode the data "
    "with msgspec or json instead"
)
_INTROSPECTION: Final = (
    f"{_NEVER} would behave differently in the saved copy of the State. Write data and text as "
    "Python constants, and use `import` statements"
)
_SETTING: Final = (
    "{state} uses {name}, but settings and files can differ between members and restarts, which "
    "would lose writes. Keep the value in a field of the State, and change it with a command. If "
    "it never changes, write it as a Python constant"
)

_IMPORTED: Final = {
    **dict.fromkeys(("wraft.web", "js", "pyodide", "pyscript"), _PAGE),
    **dict.fromkeys(("pickle", "cloudpickle", "dill"), _PICKLE),
    **dict.fromkeys(("importlib", "pkgutil", "sys.modules", "inspect.getdoc"), _INTROSPECTION),
    **dict.fromkeys(
        (
            *("os.environ", "os.environb", "os.getenv", "os.getenvb", "os.path.expandvars"),
            *("os.path.exists", "os.path.isfile"),
            *("sys.argv", "argparse", "configparser", "getopt", "optparse"),
            *("constance", "django.conf", "flask.current_app", "starlette.config"),
            *("decouple", "dotenv", "dynaconf", "environ", "environs", "hydra", "omegaconf"),
            *("pydantic_settings", "pydantic.BaseSettings", "pydantic.v1.BaseSettings"),
        ),
        _SETTING,
    ),
}
"""The message for each module or name that a State must not use."""

_SPECIAL: Final = frozenset(
    f"__{name}__" for name in ("doc", "file", "import", "module", "package", "path", "subclasses")
)


class _Use(NamedTuple):
    name: str
    message: str
    statement: str
    """Identifies the top-level statement, both in the extracted code and in the author's file."""


def check_state(state: State, *, is_draft: bool = False, may_have_data: bool = False) -> None:
    """Check the State with which a member starts.

    :param is_draft: skip the rules that only releases need
    :param may_have_data: accept values other than the defaults, as a test may start with
    :raises InvalidState: it lists all problems
    """
    kind = type(state)
    problems = state_problems(state, may_have_data=may_have_data)
    in_code = _code_problems(kind, is_draft=is_draft or releases_of(kind).is_draft)
    # A default that reads a clock has two symptoms, but only one remedy.
    places = {problem.locate() for problem in problems if problem.name}
    problems += [problem for problem in in_code if problem.locate() not in places]
    if problems:
        raise invalid_state(kind, problems)


@cache
def _code_problems(kind: type, *, is_draft: bool) -> list[Problem]:
    code = releases_of(kind).code
    if code is None or "<locals>" in kind.__qualname__:  # Its code would be the whole function.
        return []
    return list(_effect_problems(kind, code) if is_draft else release_problems(kind, code))


def release_problems(kind: type, code: Code) -> Iterator[Problem]:
    """Yield the reasons why a saved copy of this code would evidently not work like it."""
    yield from _effect_problems(kind, code)
    yield from _forbidden_uses(kind, code)
    try:
        inspect.signature(kind).bind()
    except TypeError as error:
        name = kind.__name__
        message = f"{name} could never be updated, because a release calls {name}() ({error})"
        yield Problem(kind, "__init__", f"{message}. Give it a default")
    except (NameError, ValueError):
        pass  # It has no signature, or an annotation that is reported elsewhere.


def _effect_problems(kind: type, code: Code) -> Iterator[Problem]:
    """Yield a problem for each clock, random number or side effect in a command."""
    for effect in find_effects(code.files, kind.__name__):
        message = effect.message.format(state=kind.__name__, name=effect.name)
        yield Problem(kind, "", message, _place_of_effect(kind, effect))


def _place_of_effect(kind: type, effect: Effect) -> str:
    """Find the line in the author's file, which has comments and code that the State lacks."""
    sources = sources_of(kind)
    if sources is None or (file := sources.file_of(module_of(effect.path))) is None:
        return effect.path

    def same_in(statement: ast.stmt) -> list[ast.AST]:
        return [node for node in ast.walk(statement) if ast.dump(node) == ast.dump(effect.node)]

    occurrence = same_in(effect.statement).index(effect.node)
    for statement in ast.parse(sources.read(file)).body:
        is_same = _identity_of(statement) == _identity_of(effect.statement)
        if is_same and len(found := same_in(statement)) > occurrence:
            return f"{file}:{_line_of(found[occurrence])}"
    return str(file)


def _forbidden_uses(kind: type, code: Code) -> Iterator[Problem]:
    """Yield a problem for each thing that the code of this State must not use."""
    has_own_snapshot = issubclass(kind, SnapshotState)
    for path, text in code.files.items():
        for use in _UseSearch(text, functions_may_read=has_own_snapshot).lines:
            message = use.message.format(state=kind.__name__, name=use.name)
            yield Problem(kind, "", message, _place_in_source(kind, path, use))


def _place_in_source(kind: type, path: str, use: _Use) -> str:
    sources = sources_of(kind)
    if sources is None or (file := sources.file_of(module_of(path))) is None:
        return path
    line = _UseSearch(sources.read(file), functions_may_read=False).lines.get(use)
    return f"{file}:{line}" if line else str(file)


class _UseSearch:
    """Searches one module.

    :param functions_may_read: allow files outside of commands, since a library may save to one
    """

    def __init__(self, source: str | bytes, *, functions_may_read: bool) -> None:
        tree = ast.parse(source)
        self.lines: dict[_Use, int] = {}
        """The first line of each use."""
        self._functions_may_read = functions_may_read
        self._imports: dict[str, list[str]] = {}
        """The dotted names that each name may stand for. A relative one begins with a dot."""
        self._own = {node.name for node in ast.walk(tree) if isinstance(node, ast.FunctionDef)}
        for node in ast.walk(tree):
            for name, target in imports_of(node):
                self._imports.setdefault(name, []).append(target)
        for statement in tree.body:
            self._statement = _identity_of(statement)
            self._visit(statement, may_read=False)

    def _visit(self, node: ast.AST, *, may_read: bool) -> None:
        if is_logging(node):
            return
        if found := self._check(node, may_read=may_read):
            self.lines.setdefault(_Use(*found, self._statement), _line_of(node))
            return
        if isinstance(node, ast.FunctionDef) and not is_command(node):
            may_read |= self._functions_may_read
        for child in ast.iter_child_nodes(node):
            self._visit(child, may_read=may_read)

    def _check(self, node: ast.AST, *, may_read: bool) -> tuple[str, str] | None:
        match node:
            case ast.Name(name) | ast.Attribute(attr=name) if name in _SPECIAL:
                return name, _INTROSPECTION
            case ast.Name("__name__"):
                return "__name__", _INTROSPECTION
            case _ if not may_read and (reader := _file_reader(node)) and reader not in self._own:
                return f"{reader}()", _SETTING
            case ast.Import() | ast.ImportFrom():
                targets = [target for _, target in imports_of(node)]
                targets += [alias.name for alias in node.names if isinstance(node, ast.Import)]
            case _:
                targets = self._targets(node)
        return next(filter(None, map(_rule_for, targets)), None)

    def _targets(self, node: ast.AST) -> list[str]:
        """Return the dotted names that an expression may stand for.

        A bare imported name has none, because its import is reported instead.
        """
        match node:
            case ast.Attribute(owner, name) | ast.Call(
                ast.Name("getattr"), [owner, ast.Constant(str(name)), *_]
            ):
                is_imported = isinstance(owner, ast.Name) and owner.id in self._imports
                bases = self._imports[ast.unparse(owner)] if is_imported else self._targets(owner)
                return [f"{base}.{name}" for base in bases if not _rule_for(base)]
            case ast.Name(name) if name not in self._imports:
                return [pattern.replace("*", name) for pattern in self._imports.get("*", ())]
        return []


def _rule_for(target: str) -> tuple[str, str] | None:
    for name, message in _IMPORTED.items():
        # One of the author's modules may pass on `os`, or may itself be called `environ`.
        is_passed_on = "." in name and target.startswith(".") and target.endswith(f".{name}")
        if is_passed_on or f"{target}.".startswith(f"{name}."):
            return name, message
    return None


def _file_reader(node: ast.AST) -> str | None:
    """Return the name of the function, if this evidently reads a file."""
    match node:
        case ast.Call(ast.Attribute(attr="read_text" | "read_bytes" as name)):
            return name
        case ast.Call(ast.Name("open") | ast.Attribute(ast.Name("io" | "codecs"), "open")) as call:
            modes = call.args[1:2]
        case (
            (
                ast.Call(
                    ast.Attribute(ast.Call(ast.Name("Path") | ast.Attribute(attr="Path")), "open")
                ) as call
            )
            # The methods of other objects are called `open` too, so these need a second sign.
            | ast.withitem(ast.Call(ast.Attribute(attr="open"), [] | [ast.Constant()]) as call)
            | ast.Call(
                ast.Attribute(attr="load" | "safe_load"),
                [ast.Call(ast.Attribute(attr="open")) as call, *_],
            )
        ):
            modes = call.args[:1]
        case _:
            return None
    modes += [keyword.value for keyword in call.keywords if keyword.arg == "mode"]
    return "open" if all("r" in ast.unparse(mode) for mode in modes) else None


def _line_of(node: ast.AST) -> int:
    return next((child.lineno for child in ast.walk(node) if hasattr(child, "lineno")), 0)


def _identity_of(statement: ast.stmt) -> str:
    """Extracting the code splits and rewrites imports, so they all count as one statement."""
    if isinstance(statement, ast.Import | ast.ImportFrom):
        return "import"
    return getattr(statement, "name", None) or ast.dump(statement)
