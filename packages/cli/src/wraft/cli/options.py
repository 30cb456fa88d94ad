"""How subcommands declare their options, on top of click."""

import re
from collections.abc import Callable
from itertools import takewhile
from typing import Any, Final, TypeAlias

import click

Decorator: TypeAlias = Callable[[Callable[..., Any]], Callable[..., Any]]

PORT: Final = click.IntRange(0, 65535)
CLIENT_TOKEN: Final = re.compile(r"wraft_[0-9a-f_]{20,}")
"""Also matches a truncated token. wraft-core and wraft-transport-common repeat the pattern in their
redaction modules, because none of the three packages depends on another."""

_SEVERAL: Final = " ..."
_NEGATIVE_NUMBER: Final = re.compile(r"-[\d.]+")
_SECRET: Final = re.compile(
    f"{CLIENT_TOKEN.pattern}"
    r"|view[a-z2-7]{26,}"  # a view key, whose secret comes first
    r"|(?<![0-9a-f])(?<!sha256:)[0-9a-f]{32,}"  # a cluster key, or a secret of the introducer
    r"|(?<=token=)[\w.-]+|(?<=:)[^\s:/@]+(?=@)",  # a token or password in a URL
    re.IGNORECASE,
)
_CONTROL: Final = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")


def escape_controls(text: str) -> str:
    """Escape the characters that a terminal would obey, except for tabs and line feeds.

    The escapes are those of JSON, so encoded JSON keeps its meaning.
    """
    return _CONTROL.sub(lambda match: f"\\u{ord(match[0]):04x}", text)


def hide_secrets(text: str) -> str:
    """Redact anything that looks like a key or a token, for messages that echo arguments."""
    return _SECRET.sub("<a secret>", text)


def option(usage: str, description: str, *names: str, **settings: Any) -> Decorator:
    """Declare a click option from a usage like `--yes`, `--out FILE` or `--hosts HOST ...`."""
    name, _, metavar = usage.partition(" ")
    settings.setdefault("multiple", usage.endswith(_SEVERAL))
    settings |= {"metavar": metavar} if metavar else {"is_flag": True}
    return click.option(name, *names, help=description, show_default=True, **settings)


def combine(*decorators: Decorator) -> Decorator:
    """Return one decorator that adds all of these options, in this order."""

    def decorate(function: Callable[..., Any]) -> Callable[..., Any]:
        for decorator in reversed(decorators):
            function = decorator(function)
        return function

    return decorate


log_level_option: Final = click.option(
    "--log-level",
    type=click.Choice(["debug", "info", "warning", "error"]),
    default="info",
    show_default=True,
    help="the lowest level that is logged to standard error",
)


class Command(click.Command):
    """Also accepts negative numbers as arguments, and several values after "--hosts HOST ..."."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        metavars = {
            name: parameter.metavar or "" for parameter in self.params for name in parameter.opts
        }
        words = list(takewhile(lambda word: word != "--", args))
        expanded: list[str] = []
        current = ""
        for word in words:
            needs_value = metavars.get(current) and expanded[-1] == current
            if word.startswith("--"):
                # In `--write $UNSET --admin`, click would take the second option as a value.
                if needs_value:
                    ctx.fail(f"Option '{current}' requires an argument.")
                current = word
            elif not needs_value and metavars.get(current, "").endswith(_SEVERAL):
                expanded.append(current)
            expanded.append(word)
        unknown = {word.partition("=")[0] for word in words if word.startswith("-")} - set(metavars)
        ctx.ignore_unknown_options = all(map(_NEGATIVE_NUMBER.fullmatch, unknown))
        return super().parse_args(ctx, expanded + args[len(words) :])


def how_to_install(extra: str = "") -> str:
    """Return advice that names WRaft by its path, because someone else may own the name on PyPI."""
    suffix = f"[{extra}]" if extra else ""
    return (
        "If you use pipx or uv, see docs/how_to/install.md. Otherwise, in WRaft's repository, run: "
        f'pip install "./packages/wraft{suffix}"'
    )
