"""Checks the conditions on ``version`` in ``migrate`` and ``migrate_command``.

It reads their source, because made-up data does not reach a step that depends on the data.
"""

import ast
import inspect
import textwrap
from collections.abc import Sequence
from typing import NamedTuple

from wraft.core._release.authoring import ReleaseError, Say


class _Step(NamedTuple):
    """A condition such as ``version < 3``."""

    text: str
    last: int
    """The highest release whose data it converts."""
    is_range: bool


def check_steps(kind: type, number: int, previous: Sequence[type], say: Say) -> None:
    """Check that each step runs exactly once for the data of any release.

    :param previous: the classes of the preceding release. Merged branches may each have one
    :raises ReleaseError: a step would run twice, or never
    """
    for hook in ("migrate", "migrate_command"):
        name = f"{kind.__name__}.{hook}"
        for step in _steps_of(kind, hook):
            if step.last >= number:
                raise converts_again(name, number)
            if not step.is_range or step.last == number - 1:
                continue
            has_run = [step.last in _bounds(one, hook) for one in previous]
            problem = f"`{step.text}` in {name} skips release {number - 1}"
            advice = f"write `version < {number}`"
            if has_run and not any(has_run):
                raise ReleaseError(
                    f"{problem}, which does not have that step. To convert its data too, {advice}. "
                    "If the step is only for older data, compare with `==` or `in` instead"
                )
            if not all(has_run):
                say(
                    f"warning: {problem}, but only one of its branches has that step. If the other "
                    f"one was deployed, {advice}"
                )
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


def _steps_of(kind: type, hook: str) -> list[_Step]:
    """Return the comparisons of a hook's last parameter with a number."""
    try:
        function = getattr(kind, hook)
        tree = ast.parse(textwrap.dedent(inspect.getsource(function)))
    except (AttributeError, OSError, TypeError, SyntaxError):
        return []
    version = list(inspect.signature(function).parameters)[-1]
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
