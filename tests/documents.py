"""The repository's documents, and the commands and packages that they name."""

import re
import tomllib
from pathlib import Path

from tools.harness.repository import ROOT
from wraft.cli.options import how_to_install

PLACES = ("*.md", "docs/**/*.md", "packages/*/*.md", "apps/*/*.md", "examples/*/*.md")
DOCUMENTS = sorted(path for place in PLACES for path in ROOT.glob(place))
OURS = {
    tomllib.loads(path.read_text())["project"]["name"]: path.parent
    for group in ("packages", "apps", "examples")
    for path in sorted(ROOT.glob(f"{group}/*/pyproject.toml"))
}
CONSTRAINTS = "requirements/wraft-packages.txt"


def blocks(document: Path, *languages: str) -> list[str]:
    """The fenced code blocks of `document` in one of `languages`."""
    found = re.findall(
        r"^```(\w*)[^\n]*\n(.*?)^```", document.read_text(), re.MULTILINE | re.DOTALL
    )
    return [code for language, code in found if language in languages]


def commands(document: Path) -> list[str]:
    """The command lines in the shell blocks and code spans of `document`."""
    lines = [
        line
        for code in blocks(document, "", "sh", "bash", "shell", "console")
        for line in code.splitlines()
    ]
    spans = re.findall(r"`([^`\n]+)`", document.read_text())
    return [line.partition(" #")[0].strip().removeprefix("$ ") for line in lines] + spans


def instructions() -> list[Path]:
    """The files besides documents that tell users what to do: workflows, units and messages."""
    places = ("deploy/**/*", "examples/*/*.yml", "*/*/src/**/*.py", "*/*/src/**/*.md", CONSTRAINTS)
    files = (file for place in places for file in ROOT.glob(place))
    return [file for file in files if file.is_file() and "node_modules" not in file.parts]


def install_commands() -> list[str]:
    """Each command of pip in documents, workflows, files for servers and messages."""
    lines = [line for document in DOCUMENTS for line in commands(document)]
    lines += [line for file in instructions() for line in file.read_text().splitlines()]
    lines = [line for line in lines if "pip" in line and "{suffix}" not in line]
    lines += map(how_to_install, ("", "web", "introducer", "keeper"))
    found = (re.search(r"(?<!uv )\bpip install [^`\\]+", line) for line in lines)
    return sorted({command[0].rstrip("', ") for command in found if command})
