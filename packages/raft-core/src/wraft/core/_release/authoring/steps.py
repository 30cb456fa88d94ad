"""Checks the conditions on ``version`` in ``migrate`` and ``migrate_command``.

It reads their source, because made-up data does not reach a step that depends on the data.
"""

import ast
import inspect
import textwrap
from collections.abc import Mapping, Sequence
from itertools import combinations
from typing import Final, NamedTuple

from wraft.core._release.authoring import ReleaseError

_HOOKS: Final = ("migrate", "migrate_command")


class _Step(NamedTuple):
    """A condition such as ``version < 3``."""

    text: str
    last: int
    """The highest release whose data it converts."""
    is_range: bool


def check_branches(releases: Mapping[str, tuple[int, type]]) -> None:
    """Refuse releases that have the same number, but convert data differently.

    Data records only the number, so no later step could tell whether it has been converted.

    :param releases: the number and the class of each, by its name
    :raises ReleaseError: merged branches have left such releases
    """
    for (name, (number, kind)), (rival, (same, other)) in combinations(releases.items(), 2):
        for hook in _HOOKS if number == same else ():
            if _code_of(kind, hook) != _code_of(other, hook):
                raise ReleaseError(
                    f"Two branches each made a release {number}, and their `{hook}` differs, so "
                    "existing data could be converted twice, or not at all. Say which branch was "
                    "deployed, by discarding the releases of the other: run this command again "
                    f"with `--discard {name}` or with `--discard {rival}`. A member's data "
                    "directory has the deployed one in its _releases folder"
                )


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
                    "the step is only for older data, compare with `==` or `in` instead"
                )
    previous = [old for version, old in earlier if version == earlier[0][0]]
    converted_commands = any(hasattr(one, "migrate_command") for one in previous)
    if converted_commands and not hasattr(kind, "migrate_command"):
        raise ReleaseError(
            "`migrate_command` was removed, but timers and clients may have commands of release "
            f"{number - 1}. Keep it, or let it convert those back under "
            f"`if version == {number - 1}:`"
        )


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


def _bounds(kind: type, hook: str) -> set[int]:
    return {step.last for step in _steps_of(kind, hook)}


def _tree_of(kind: type, hook: str) -> ast.Module | None:
    try:
        return ast.parse(textwrap.dedent(inspect.getsource(getattr(kind, hook))))
    except (AttributeError, OSError, TypeError, SyntaxError):
        return None


def _code_of(kind: type, hook: str) -> str:
    tree = _tree_of(kind, hook)
    return "" if tree is None else ast.dump(tree)


def _steps_of(kind: type, hook: str) -> list[_Step]:
    """Return the comparisons of a hook's last parameter with a number."""
    if (tree := _tree_of(kind, hook)) is None:
        return []
    version = list(inspect.signature(getattr(kind, hook)).parameters)[-1]
    steps = []
    for node in ast.walk(tree):
        match node:
            case ast.Compare(
                ast.Name(name),
                [ast.Lt() | ast.LtE() | ast.Eq() as sign],
                [ast.Constant(int(limit))],
            ) if name == version:
                last = limit - 1 if isinstance(sign, ast.Lt) else limit
                steps.append(_Step(ast.unparse(node), last, not isinstance(sign, ast.Eq)))
    return steps
