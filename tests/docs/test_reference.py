"""The API reference has every public name."""

import importlib
import re
from pathlib import Path

import pytest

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
        for name in re.findall(
            r"^\.\. (?:auto\w+|class|data):: (\w+)(?:\(.*\))?$", section, re.MULTILINE
        )
    }


@pytest.mark.parametrize("package", PACKAGES)
def test_every_public_name_of_a_package_is_in_the_reference(package: str) -> None:
    public = importlib.import_module(package).__all__
    assert documented(package) == set(public)
