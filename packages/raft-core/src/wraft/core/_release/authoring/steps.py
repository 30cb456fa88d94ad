"""Checks the conditions on `version` in `migrate` and `migrate_command`.

`routes` judges the steps by running them. This also reads the usual conditions in their source,
because made-up data may not reach a step that depends on the data.
"""

import ast
import inspect
import textwrap
from collections.abc import Mapping, Sequence
from itertools import combinations
from typing import Final, NamedTuple

from wraft.core._release.authoring import ReleaseError
from wraft.core._release.authoring.helpers import Helpers
from wraft.core._release.fingerprint import Code

_HOOKS: Final = ("migrate", "migrate_command")


class _Step(NamedTuple):
    """A condition such as `version < 3`."""

    text: str
    last: int
    """The highest release whose data it converts."""
    is_range: bool
    statements: frozenset[str]
    """The simple statements that depend on it."""


class Saved(NamedTuple):
    """A saved release."""

    number: int
    kind: type
    code: Code


def check_branches(current: type, releases: Mapping[str, Saved]) -> None:
    """Refuse releases that have the same number, but convert data differently.

    Data records only the number, so no later step could tell whether it has been converted. A step
    that looks at the data instead can, and is the remedy if both were deployed.

    :param releases: by their names
    :raises ReleaseError: merged branches have left such releases
    """
    for (name, release), (rival, other) in combinations(releases.items(), 2):
        if (number := release.number) != other.number:
            continue
        ours, theirs = Helpers(release.kind, release.code), Helpers(other.kind, other.code)
        for hook in _HOOKS:
            differs = ours.of_method(hook) != theirs.of_method(hook)
            if differs and _relies_on_number(current, hook, number):
                first, second = _branch(releases, name, rival), _branch(releases, rival, name)
                raise ReleaseError(
                    f"Two branches each made a release {number}, and their `{hook}` differs, or "
                    "a function or constant that it uses, so existing data could be converted "
                    "twice, or not at all. Say which branch was "
                    "deployed, by discarding the releases of the other: run this command again "
                    f"with `--discard {first}` or with `--discard {second}`. A member's data "
                    "directory has the deployed one in its _releases folder. If both were "
                    "deployed, keep both, and let these steps test the data instead of the version"
                )


def _branch(releases: Mapping[str, Saved], name: str, rival: str) -> str:
    """Name a release, and the later ones that have its steps instead of its rival's."""
    number = releases[name].number

    def steps(release: str) -> list[frozenset[str]]:
        _, kind, code = releases[release]
        found = [_statements(kind, hook, number - 1) for hook in _HOOKS]
        return [*found, *map(Helpers(kind, code).of_statements, found)]

    later = [
        other
        for other in releases
        if releases[other].number > number and steps(other) == steps(name) != steps(rival)
    ]
    return " --discard ".join([name, *later])


def check_steps(kind: type, number: int, earlier: Sequence[tuple[int, type]]) -> None:
    """Check that each step runs exactly once for the data of any release.

    :param earlier: the number and the class of each earlier release, latest first
    :raises ReleaseError: a step would run twice, or never
    """
    for hook in _HOOKS:
        name = f"{kind.__name__}.{hook}"
        for step in _steps_of(kind, hook):
            if step.last >= number:
                raise converts_again(name, number)
            skipped = [
                version
                for version, old in earlier
                if step.is_range and version > step.last and step.last not in _bounds(old, hook)
            ]
            if skipped:
                raise ReleaseError(
                    f"`{step.text}` in {name} skips release {skipped[0]}, which does not have "
                    f"that step. To convert its data too, write `version < {skipped[0] + 1}`. If "
                    "the step only corrects how older data is converted, compare with `==` instead"
                )
            if step.is_range:
                _check_not_extended(kind, hook, step, earlier)
    previous = [old for version, old in earlier if version == earlier[0][0]]
    converted_commands = any(hasattr(release, "migrate_command") for release in previous)
    if converted_commands and not hasattr(kind, "migrate_command"):
        raise ReleaseError(
            "`migrate_command` was removed, but timers and clients may have commands of release "
            f"{number - 1}. Keep it, or let it convert those back under "
            f"`if version == {number - 1}:`"
        )


def condition_for(version: int, number: int) -> str:
    """Return the condition of a step for the data of `version`, to be added in release `number`.

    Releases are checked latest first, so those in between do not need the step. A range would
    either skip them, which `check_steps` refuses, or change their data.
    """
    return f"version < {number}" if version == number - 1 else f"version == {version}"


def converts_again(hook: str, number: int) -> ReleaseError:
    """Return the error for a step that also matches its own release."""
    problem = f"{hook} would convert data again that is already up to date"
    # Changing the condition is the wrong remedy if the release's number is too low.
    restore = (
        "from version control or with `--from DATA_DIR`, or put the earlier code back and release "
        "it first"
    )
    if number == 1:
        return ReleaseError(
            f"{problem}, because there is no earlier release. Restore that {restore}. If there is "
            "no earlier data, remove the method"
        )
    return ReleaseError(
        f"{problem}. Put each step under a condition. For this release, that is "
        f"`if version < {number}:`. But if a later release than {number - 1} was deployed, "
        f"restore it instead {restore}"
    )


def _check_not_extended(
    kind: type, hook: str, step: _Step, earlier: Sequence[tuple[int, type]]
) -> None:
    """Refuse additions to a step that has already run, which is what a merge produces."""
    statements = _statements(kind, hook, step.last)
    for version, old in earlier:
        if version > step.last and (known := _statements(old, hook, step.last)) < statements:
            raise ReleaseError(
                f"`{min(statements - known)}` in {kind.__name__}.{hook} skips release {version}, "
                f"which has `{step.text}` without it. To convert its data too, move the new "
                f"statements into a step of their own, and write `version < {version + 1}`. If "
                "they only correct how older data is converted, compare with `==` instead"
            )


def _statements(kind: type, hook: str, last: int) -> frozenset[str]:
    steps = (step for step in _steps_of(kind, hook) if step.is_range and step.last == last)
    return frozenset(statement for step in steps for statement in step.statements)


def _bounds(kind: type, hook: str) -> set[int]:
    return {step.last for step in _steps_of(kind, hook)}


def _tree_of(kind: type, hook: str) -> ast.Module | None:
    try:
        return ast.parse(textwrap.dedent(inspect.getsource(getattr(kind, hook))))
    except AttributeError, OSError, TypeError, SyntaxError:
        return None


def _relies_on_number(kind: type, hook: str, number: int) -> bool:
    """Whether a hook may tell the data of this release from that of its neighbours."""
    if (tree := _tree_of(kind, hook)) is None:
        return hasattr(kind, hook)
    if _bounds(kind, hook) & {number - 1, number}:
        return True
    version, steps = _version_parameter(kind, hook), {step.text for step in _steps_of(kind, hook)}
    for node in ast.walk(tree):
        operands = list(ast.iter_child_nodes(node))
        if not any(isinstance(part, ast.Name) and part.id == version for part in operands):
            continue
        parts = list(ast.walk(node))
        names = {part.id for part in parts if isinstance(part, ast.Name)}
        if isinstance(node, ast.FormattedValue) or ast.unparse(node) in steps:
            continue
        if not isinstance(node, ast.Compare) or names != {version}:
            return True  # A helper or a constant decides.
        limits = {part.value for part in parts if isinstance(part, ast.Constant)}
        if limits & {number - 1, number, number + 1}:
            return True
    return False


def _version_parameter(kind: type, hook: str) -> str:
    return list(inspect.signature(getattr(kind, hook)).parameters)[-1]


def _steps_of(kind: type, hook: str) -> list[_Step]:
    """Return the comparisons of a hook's last parameter with a number."""
    if (tree := _tree_of(kind, hook)) is None:
        return []
    version = _version_parameter(kind, hook)
    bodies = {
        condition: node.body
        for node in ast.walk(tree)
        if isinstance(node, ast.If)
        for condition in ast.walk(node.test)
    }
    steps = []
    for node in ast.walk(tree):
        match node:
            case ast.Compare(
                ast.Name(name),
                [ast.Lt() | ast.LtE() | ast.Eq() as sign],
                [ast.Constant(int(limit))],
            ) if name == version:
                last = limit - 1 if isinstance(sign, ast.Lt) else limit
                statements = _simple_statements(bodies.get(node, []))
                is_range = not isinstance(sign, ast.Eq)
                steps.append(_Step(ast.unparse(node), last, is_range, statements))
    return steps


def _simple_statements(body: list[ast.stmt]) -> frozenset[str]:
    nodes = (node for statement in body for node in ast.walk(statement))
    return frozenset(
        ast.unparse(node)
        for node in nodes
        if isinstance(node, ast.stmt) and not hasattr(node, "body")
    )
