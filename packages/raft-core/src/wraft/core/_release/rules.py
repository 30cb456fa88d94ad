"""Decides whether a State may start, and whether it may be released.

Only the running code must pass. A saved release is never rejected for a mistake in its code,
because the log that it wrote needs it.
"""

import ast
import inspect
import logging
import sys
from collections.abc import Iterable, Iterator
from functools import cache
from typing import Final

from wraft.core._commands import Problem, invalid_state, state_problems
from wraft.core._files.sources import RELEASES, is_in_archive, sources_of
from wraft.core._release.catalog import Releases, releases_of
from wraft.core._release.fingerprint import Code, module_of
from wraft.core._release.forbidden import TRANSLATION, UNKNOWN_SYNTAX
from wraft.core._release.live_globals import DIFFERS, differing_global
from wraft.core._release.mutations import find_changed_globals, find_modifying_queries
from wraft.core._release.names import Names
from wraft.core._release.nodes import unknown_nodes
from wraft.core._release.side_effects import find_effects
from wraft.core._release.stored_data import stored_data_problems
from wraft.core._release.syntax import Finding
from wraft.core._release.uses import find_uses
from wraft.core.errors import InvalidState
from wraft.core.interfaces import SnapshotState, State

_log = logging.getLogger("wraft.core")

_ARCHIVE: Final = (
    "{state} is imported from an archive, where edits to it are not detected and could rewrite its "
    "history. No data is lost: unpack the archive or install its package, and restart"
)
_OPTIMIZED: Final = (
    "{state} uses `assert` or `__debug__` in {files}, so with -O or PYTHONOPTIMIZE its commands "
    "could have other results. No data is lost: start Python without that option. But if the "
    "existing data was written with it, first run `{command}`, delete those checks from the State "
    f"and from its {RELEASES} folder, and run `{{command}} --amend`"
)
_CHANGED: Final = (
    f"{DIFFERS}. No data is lost: undo that change, or make it in the definition and run "
    "`{command}`. If members have already accepted writes with the changed value, make it in "
    "{folder} too, and add `--amend`"
)


def check_state(state: State, *, is_draft: bool = False, may_have_data: bool = False) -> None:
    """Check the State with which a member starts.

    Unless it is a draft or under test, its code may already have data. Tolerated problems are then
    only logged, and noted in `Releases.objection`.

    :param is_draft: skip the rules that only releases need
    :param may_have_data: accept values other than the defaults, as a test may start with
    :raises InvalidState: it lists all problems
    """
    kind = type(state)
    problems = state_problems(state, may_have_data=may_have_data)
    releases = releases_of(kind)
    is_draft = is_draft or releases.is_draft
    is_test = may_have_data or releases.is_under_test
    # A default that reads a clock has two symptoms, but only one remedy.
    places = {problem.locate() for problem in problems if problem.name}
    in_code = _code_problems(kind, is_draft=is_draft)
    problems += [problem for problem in in_code if problem.locate() not in places]
    problems += stored_data_problems(kind)
    if problems:
        error = invalid_state(kind, problems) if is_draft else refusal(kind, problems)
        is_new = is_draft or (is_test and not releases.is_saved)
        if is_new or not all(problem.is_tolerated for problem in problems):
            raise error
        if not releases.objection:
            releases.objection = str(error)
            _log.warning("%s\nOnly code that is released or already has data may keep this", error)
    # A test keeps no data, and may patch a constant.
    if not (is_draft or is_test):
        _check_deployment(kind)


def release_problems(releases: Releases, kind: type, code: Code) -> list[Problem]:
    """Return the reasons why this code must not be released, or stay the latest release."""
    names = Names(code.files)
    problems = [
        *_start_problems(kind, names, is_draft=False),
        *_located(kind, find_changed_globals(names, kind.__name__)),
        *stored_data_problems(kind),
    ]
    return [problem for problem in problems if not (problem.is_tolerated and releases.is_released)]


def refusal(kind: type, problems: Iterable[Problem]) -> InvalidState:
    """Like `invalid_state`, with the way forward for a State that may already have data."""
    error, releases = invalid_state(kind, problems), releases_of(kind)
    if not releases.all:
        return error
    return InvalidState(
        f"{error}\nNo data is lost: correct the State, and run `{releases.command}`. Leave its "
        f"{RELEASES} folder as it is, because the earlier code still replays the existing log"
    )


@cache
def _code_problems(kind: type, *, is_draft: bool) -> list[Problem]:
    code = releases_of(kind).code
    if code is None or "<locals>" in kind.__qualname__:  # Its code would be the whole function.
        return []
    return list(_start_problems(kind, Names(code.files), is_draft=is_draft))


def _start_problems(kind: type, names: Names, *, is_draft: bool) -> Iterator[Problem]:
    name, has_snapshot = kind.__name__, issubclass(kind, SnapshotState)
    yield from _located(kind, _find_unknown_syntax(names))
    yield from _located(kind, find_effects(names, name))
    yield from _located(kind, find_modifying_queries(names, name, has_snapshot=has_snapshot))
    uses = find_uses(names, functions_may_read=has_snapshot)
    if is_draft:  # Its windows can have different languages, but they run the same code.
        yield from _located(kind, (use for use in uses if use.message == TRANSLATION))
        return
    yield from _located(kind, uses)
    try:
        inspect.signature(kind).bind()
    except TypeError as error:
        message = f"{name} could never be updated, because a release calls {name}() ({error})"
        yield Problem(kind, "__init__", f"{message}. Give it a default")
    except NameError, ValueError:
        pass  # It has no signature, or an annotation that is reported elsewhere.


def _find_unknown_syntax(names: Names) -> Iterator[Finding]:
    for path, tree in names.trees.items():
        for statement in tree.body:
            for node in unknown_nodes(statement):
                name = type(node).__name__
                yield Finding(path, statement, node, name, UNKNOWN_SYNTAX, is_tolerated=True)


# --- code that does not run as its fingerprint says -----------------------------------------------


@cache
def _check_deployment(kind: type) -> None:
    """Check that this process runs the State as its source says.

    A success is cached, because the State's own code may later fill a global, such as a cache.

    :raises InvalidState: it would not
    """
    releases, state = releases_of(kind), kind.__name__
    if (code := releases.code) is None:
        if is_in_archive(kind):
            raise InvalidState(_ARCHIVE.format(state=state))
        return
    if sys.flags.optimize:
        files = _files_with_assertions(code)
        for saved in releases.copies.values():
            folder = f"{RELEASES}/{saved.folder.name}"
            files += [f"{folder}/{file}" for file in _files_with_assertions(saved.read())]
        if files:
            listed = ", ".join(files)
            raise InvalidState(
                _OPTIMIZED.format(state=state, files=listed, command=releases.command)
            )
    if releases.own not in releases.copies:
        return
    copy = releases.copies[releases.own]
    try:
        releases.load(releases.own)
        name = differing_global(kind, code, copy)
    except Exception:  # noqa: BLE001 - the running code does not need its copy
        return
    if name:
        raise InvalidState(_CHANGED.format(name=name, command=releases.command, folder=copy.folder))


def _files_with_assertions(code: Code) -> list[str]:
    def is_assertion(node: ast.AST) -> bool:
        return isinstance(node, ast.Assert) or getattr(node, "id", None) == "__debug__"

    trees = Names(code.files).trees
    return [file for file, tree in trees.items() if any(map(is_assertion, ast.walk(tree)))]


# --- finding the author's line --------------------------------------------------------------------


def _located(kind: type, findings: Iterable[Finding]) -> Iterator[Problem]:
    for finding in sorted(findings, key=lambda finding: (finding.path, _line_of(finding.node))):
        message = finding.message.format(state=kind.__name__, name=finding.name)
        yield Problem(kind, "", message, _place_of(kind, finding), finding.is_tolerated)


def _place_of(kind: type, finding: Finding) -> str:
    """Find the line in the author's file, which has comments and code that the State lacks."""
    sources = sources_of(kind)
    if sources is None or (file := sources.file_of(module_of(finding.path))) is None:
        return finding.path

    def same_in(statement: ast.stmt) -> list[ast.AST]:
        return [node for node in ast.walk(statement) if ast.dump(node) == ast.dump(finding.node)]

    occurrence = same_in(finding.statement).index(finding.node)
    for statement in ast.parse(sources.read(file)).body:
        is_same = _identity_of(statement) == _identity_of(finding.statement)
        if is_same and len(found := same_in(statement)) > occurrence:
            return f"{file}:{_line_of(found[occurrence])}"
    return str(file)


def _line_of(node: ast.AST) -> int:
    return next((child.lineno for child in ast.walk(node) if hasattr(child, "lineno")), 0)


def _identity_of(statement: ast.stmt) -> str:
    """Extracting the code splits and rewrites imports, so they all count as one statement."""
    if isinstance(statement, ast.Import | ast.ImportFrom):
        return "import"
    return getattr(statement, "name", None) or ast.dump(statement)
