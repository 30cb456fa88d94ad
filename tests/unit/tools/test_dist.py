"""`tools.dist.staging`: what published packages have besides their sources."""

from __future__ import annotations

import tomllib
from pathlib import Path

import pytest

from tools.dist.staging import description, stage
from tools.harness.repository import ROOT

ADDRESS = "https://code.example.org/wraft"


@pytest.mark.parametrize(
    "link,published",
    [
        ("[a](../b/README.md#c)", f"[a]({ADDRESS}/blob/v1.2.3/packages/b/README.md#c)"),
        ("[a](src/a.py)", f"[a]({ADDRESS}/blob/v1.2.3/packages/a/src/a.py)"),
        ("![a](../../docs/a.png)", f"![a]({ADDRESS}/raw/v1.2.3/docs/a.png)"),
        ("[a](https://example.org/a)", "[a](https://example.org/a)"),
        ("[a](#usage)", "[a](#usage)"),
        ("```\n[a](b)\n```", "```\n[a](b)\n```"),
    ],
)
def test_the_links_of_a_description_lead_to_the_repository(link: str, published: str) -> None:
    assert description(link, "packages/a", ADDRESS, "v1.2.3") == published


def test_release_notes_can_have_links_too() -> None:
    notes = description("[a](docs/a.md)", ".", ADDRESS, "v1.2.3")
    assert notes == f"[a]({ADDRESS}/blob/v1.2.3/docs/a.md)"


def test_without_an_address_there_are_no_links_to_the_repository() -> None:
    assert description("See [a](../b), [c](#c).", "packages/a", "", "v1") == "See a, [c](#c)."


def test_a_staged_package_has_the_licence_and_links(tmp_path: Path) -> None:
    folder = stage(ROOT / "packages/raft-core", tmp_path, ADDRESS)
    assert (folder / "LICENSE").read_bytes() == (ROOT / "LICENSE").read_bytes()
    assert (folder / "src/wraft/core/py.typed").is_file()
    urls = tomllib.loads((folder / "pyproject.toml").read_text())["project"]["urls"]
    assert urls["Source"] == ADDRESS
    assert urls["Changelog"].startswith(f"{ADDRESS}/blob/v")
