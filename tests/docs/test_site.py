"""The documentation site has every page and every public name."""

import importlib
import re
import runpy
from pathlib import Path

import click
import pytest
from sphinx.util.matching import get_matching_files

from tools.documentation.command_lines import describe
from tools.documentation.navigation import ENTRY

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
PACKAGES = (
    "wraft.core",
    "wraft.coordination",
    "wraft.node",
    "wraft.node.cli",
    "wraft.node.testing",
    "wraft.transport.common",
    "wraft.transport.keeper",
    "wraft.transport.tcp",
    "wraft.transport.webrtc",
    "wraft.storage.sqlite",
    "wraft.storage.indexeddb",
    "wraft.storage.localstorage",
    "wraft.introducer",
)


def documented(package: str) -> set[str]:
    """The names below each `currentmodule` of a package."""
    pages = "\n".join(path.read_text() for path in (DOCS / "reference/api").glob("*.md"))
    sections = re.split(r"^\.\. currentmodule:: ", pages, flags=re.MULTILINE)
    return {
        name
        for section in sections
        if section.partition("\n")[0] == package
        for name in re.findall(r"^\.\. (?:auto\w+|data):: (\w+)(?:\(.*\))?$", section, re.MULTILINE)
    }


@pytest.mark.parametrize("package", PACKAGES)
def test_every_public_name_of_a_package_is_in_the_reference(package: str) -> None:
    public = importlib.import_module(package).__all__
    assert documented(package) == set(public)


def reachable(index: Path) -> set[Path]:
    """The pages below an index."""
    entries = {(index.parent / f"{name}.md").resolve() for name in ENTRY.findall(index.read_text())}
    below = [reachable(entry) for entry in entries if entry.name == "index.md"]
    return entries.union(*below)


def test_the_navigation_leads_to_every_page() -> None:
    settings = runpy.run_path(str(DOCS / "conf.py"))
    pages = get_matching_files(
        ROOT,
        include_patterns=settings["include_patterns"],
        exclude_patterns=settings["exclude_patterns"],
    )
    missing = {ROOT / page for page in pages} - reachable(DOCS / "index.md") - {DOCS / "index.md"}
    assert not missing, "add a link to the index.md beside the page, or that fits best"


def test_a_command_is_described_with_its_subcommands_and_options() -> None:
    speed = click.Option(["--speed"], default=3, show_default=True, help="in km/h")
    to = click.Command("to", params=[click.Argument(["place"]), speed], help="see --speed")
    text = "\n".join(describe(click.Group(commands=[to], help="Flies *anywhere*."), "fly"))
    assert "Flies \\*anywhere\\*." in text
    assert "## to" in text
    assert "fly to [OPTIONS] PLACE\n```\n\nsee `--speed`" in text
    assert "`--speed INTEGER`\n: in km/h \\[default: 3\\]" in text
