"""Collects the licences of the packages that a site serves."""

import json
import zipfile
from collections.abc import Sequence
from email.parser import Parser
from pathlib import Path
from typing import Final, NamedTuple

from wraft.web._tools.builder.project import App

_LICENCES: Final = ("license", "licence", "copying", "notice")


class Part(NamedTuple):
    """A package that is served."""

    name: str
    version: str
    licence: str
    home: str
    texts: tuple[str, ...]


def _npm_part(folder: Path) -> Part:
    """Read a package in `node_modules`."""
    package = json.loads((folder / "package.json").read_text(encoding="utf-8-sig"))
    repository = package.get("repository", "")
    return Part(
        package["name"],
        package["version"],
        str(package.get("license", "see its text")),
        repository.get("url", "") if isinstance(repository, dict) else str(repository),
        tuple(
            path.read_text(encoding="utf-8", errors="replace")
            for path in sorted(folder.iterdir())
            if path.is_file() and path.name.lower().startswith(_LICENCES)
        ),
    )


def _npm_package_of(file: Path) -> Path | None:
    """Return the folder of the npm package that has this file, or None."""
    for folder in file.parents:
        if (folder / "package.json").is_file() and "node_modules" in folder.parts:
            return folder
    return None


def wheel_part(wheel: Path) -> Part:
    """Read a wheel."""
    with zipfile.ZipFile(wheel) as archive:
        names = archive.namelist()
        metadata = next(name for name in names if name.endswith(".dist-info/METADATA"))
        fields = Parser().parsestr(archive.read(metadata).decode())
        folder = metadata.rpartition("/")[0]
        texts = [
            archive.read(name).decode(errors="replace")
            for name in sorted(names)
            if name.startswith(f"{folder}/")
            and name.rpartition("/")[2].lower().startswith(_LICENCES)
        ]
    urls = [str(url).partition(", ")[2] for url in fields.get_all("Project-URL", [])]
    return Part(
        str(fields["Name"]),
        str(fields["Version"]),
        str(fields["License-Expression"] or fields["License"] or "see its text").splitlines()[0],
        str(fields["Home-page"] or (urls[0] if urls else "")),
        tuple(texts),
    )


def licences_text(npm_files: Sequence[Path], wheels: Sequence[Path], apps: Sequence[App]) -> str:
    """Return a text with the licence of everything that the site serves.

    :param npm_files: a file or folder in each npm package that all pages use
    """
    files = [*npm_files, *(file for app in apps for file in (*app.styles, *app.scripts))]
    packages = dict.fromkeys(_npm_package_of(file / "package.json") for file in files)
    sections = ["Everything that this site serves, with its licences\n"]
    for part in (*map(_npm_part, filter(None, packages)), *map(wheel_part, wheels)):
        title = f"{part.name} {part.version}: {part.licence}"
        lines = ["=" * len(title), title, "=" * len(title)]
        if part.home:
            lines.append(part.home)
        sections.append("\n".join([*lines, "", *part.texts]))
    return "\n\n".join(sections).rstrip() + "\n"
