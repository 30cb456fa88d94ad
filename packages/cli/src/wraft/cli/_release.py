"""`wraft release`, which wraft-web implements for apps, and wraft-node for other States."""

from collections.abc import Sequence
from pathlib import Path
from pkgutil import resolve_name

import click

from wraft.cli.options import Command, how_to_install, option


@click.command(cls=Command)
@click.argument("names", metavar="[STATE]...", nargs=-1, default=["."])
@option(
    "--from PATH",
    "restore earlier code from a member's data directory or, for a web app, from a site's folder "
    "or its APP/releases.json",
    "places",
    type=Path,
    multiple=True,
)
@option(
    "--discard NAME ...",
    "first delete these releases, which no cluster must ever have used; * is a wildcard",
)
@option("--amend", "accept edits to earlier releases")
@option("--check", "change nothing, and fail if the State has unreleased changes; for CI")
def release(
    names: Sequence[str],
    places: Sequence[Path],
    discard: Sequence[str],
    *,
    amend: bool,
    check: bool,
) -> None:
    """Save a State's code as its next release.

    STATE is module:Class, the name of an installed State, or a web app's folder (default: .).
    """
    if check and (places or discard or amend):
        raise click.UsageError("--check changes nothing, so it accepts no other options")
    mode = "check" if check else "amend" if amend else "release"
    for name in names:
        module = "web._tools.cli" if _is_app(name) else "node._cli.release"
        try:
            resolve_name(f"wraft.{module}:release")(name, places, discard, mode)
        except ModuleNotFoundError as error:
            advice = how_to_install("web" if _is_app(name) else "")
            raise click.ClickException(f"{error.name} is missing. {advice}") from error


def _is_app(name: str) -> bool:
    for file in Path(name, "pyproject.toml"), Path("apps", name, "pyproject.toml"):
        try:
            if file.is_file() and "[tool.wraft" in file.read_text(encoding="utf-8-sig"):
                return True
        except UnicodeDecodeError:
            raise click.ClickException(f"{file} is not UTF-8 text: save it as UTF-8") from None
    return False
