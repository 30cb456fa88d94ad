"""What the documents tell a reader to do can be done."""

import re
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from tests.documents import (
    CONSTRAINTS,
    DOCUMENTS,
    OURS,
    blocks,
    install_commands,
    instructions,
)
from tools.harness.repository import ROOT

IN_A_PAGE = {"raft-web", "storage-indexeddb", "storage-localstorage", "transport-webrtc"}


@pytest.mark.parametrize("line", install_commands())
def test_pip_is_told_where_our_packages_are(line: str) -> None:
    """tests/dist runs these commands with an index of decoys."""
    for folder in re.findall(r"\./(?:packages|apps)/[\w-]+", line):
        assert ROOT / folder in OURS.values()
        line = re.sub(rf"{folder}(\[[a-z,]+\])?", "", line)
    if re.search(r"raft|\./|\.whl|coordination|introducer", line):
        assert f" -c {CONSTRAINTS} " in line


def test_no_text_suggests_a_name_that_an_installer_would_look_up() -> None:
    name = r"(?<![/\w.-])wraft[a-z-]*"
    suggestion = re.compile(rf"{name}\[[a-z,]+\]|\b(?:[Ii]nstall|add)(?:\]\S+)? [`\"]?{name}\b")
    suggestions = [
        f"{file}: {line}"
        for file in (*DOCUMENTS, *instructions())
        for line in file.read_text().splitlines()
        if suggestion.search(line) and " @ git+" not in line and f"-c {CONSTRAINTS}" not in line
    ]
    assert suggestions == []


def test_no_project_to_copy_lists_our_packages_as_dependencies() -> None:
    places = ("apps/*", "examples/*", "packages/*/src/**")
    texts = [file.read_text() for place in places for file in ROOT.glob(f"{place}/pyproject.toml")]
    texts += [block for document in DOCUMENTS for block in blocks(document, "toml")]
    for text in texts:
        if "tools/siblings.py" in text:  # It builds only in this repository.
            continue
        dependencies = tomllib.loads(text).get("project", {}).get("dependencies", [])
        assert not any(name.startswith("wraft") for name in dependencies), text


def test_the_constraints_name_the_folder_of_each_package() -> None:
    lines = (ROOT / CONSTRAINTS).read_text().splitlines()
    assert {line for line in lines if not line.startswith("#")} == {
        f"{name} @ file://${{PWD}}/{folder.relative_to(ROOT)}" for name, folder in OURS.items()
    }


def test_the_code_names_only_documents_that_exist() -> None:
    for file in ROOT.glob("*/*/src/**/*.py"):
        for name in re.findall(r"\bdocs/[\w/-]+\.md\b", file.read_text()):
            assert (ROOT / name).is_file(), f"{file} names {name}"


def snippets() -> list[object]:
    """The Python in READMEs that needs no page. tests/docs follows the root's."""
    return [
        pytest.param(code, id=f"{path.parent.name}-{number}")
        for path in DOCUMENTS
        if path.parent != ROOT
        if path.name == "README.md" and path.parent.name not in IN_A_PAGE
        for number, code in enumerate(blocks(path, "python", "py"))
        if "db1.example"
        not in code  # needs servers: see tests/headless/test_coordination_readme.py
    ]


@pytest.mark.parametrize("code", snippets())
def test_every_snippet_runs(code: str, tmp_path: Path) -> None:
    script = tmp_path / "snippet.py"
    script.write_text(code)
    result = subprocess.run(
        [sys.executable, "-W", "error", str(script)],
        check=False,
        capture_output=True,
        text=True,
        cwd=tmp_path,
        timeout=60,
    )
    assert result.returncode == 0, f"{code}\n{result.stderr}"


def test_the_readme_deploys_as_the_hosting_guide_does() -> None:
    """tests/deploy runs the commands of the guide."""
    (block,) = [code for code in blocks(ROOT / "README.md", "") if "docker" in code]
    guide = (ROOT / "docs/how_to/host_a_page.md").read_text()
    assert [line for line in block.splitlines() if f" {line}\n" not in guide] == []


def anchors(document: Path) -> set[str]:
    """The names of the headings of `document` in links."""
    headings = re.findall(r"^#+ (.*)$", document.read_text(), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def test_every_link_leads_somewhere() -> None:
    for document in DOCUMENTS:
        text = re.sub(r"^```.*?^```", "", document.read_text(), flags=re.MULTILINE | re.DOTALL)
        for link in re.findall(r"\]\((?!\w+:)([^)\s]+)\)", text):
            path, _, heading = link.partition("#")
            target = document.parent / path if path else document
            assert target.exists(), f"{document}: {link}"
            if heading and target.suffix == ".md":
                assert heading in anchors(target), f"{document}: {link}"
