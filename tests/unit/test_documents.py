"""What the documents tell a reader to do can be done."""

import ast
import re
import subprocess
import sys
import tomllib
from functools import cache
from pathlib import Path

import pytest

from tests.documents import (
    CONSTRAINTS,
    DOCUMENTS,
    OURS,
    TARGETS,
    blocks,
    commands,
    install_commands,
)
from tools.harness.repository import ROOT

IN_A_PAGE = {"raft-web", "storage-indexeddb", "storage-localstorage", "transport-webrtc"}
ARCHITECTURE = ROOT / "docs/project/architecture.md"
THREAT_MODEL = "docs/explanation/threat_model.md"
PROMISES = tomllib.loads((ROOT / "tests/promises.toml").read_text())
PROMISE = re.compile(
    r"\b(cannot|can't|never|neither|unable|impossible|no(body|thing| \w+| \w+ \w+) can"
    r"|contains no|not contain|stores nothing|locks (\w+ \w+ )?out)\b",
    re.IGNORECASE,
)
NOT_PROMISES = (
    "a voter that it cannot reach",
    "a write that was never committed",
    "as text, never as HTML",
    "A page cannot prevent this",
)
"""Phrases of the threat model that match `PROMISE`, but limit no attacker."""

each_document = pytest.mark.parametrize(
    "document", DOCUMENTS, ids=lambda path: str(path.relative_to(ROOT))
)


def test_the_readme_gives_the_commands() -> None:
    assert {"make demo", "make test", "make test-integration"} <= set(commands(ROOT / "README.md"))


@each_document
def test_every_target_of_make_exists(document: Path) -> None:
    named = {
        target for line in commands(document) for target in re.findall(r"\bmake ([a-z-]+)\b", line)
    }
    assert named <= TARGETS


@pytest.mark.parametrize("line", install_commands())
def test_pip_is_told_where_our_packages_are(line: str) -> None:
    """tests/dist runs these commands with an index of decoys."""
    for folder in re.findall(r"\./packages/[\w-]+", line):
        assert ROOT / folder in OURS.values()
        line = line.replace(folder, "")
    if re.search(r"raft|\./|\.whl|coordination|introducer", line):
        assert f" -c {CONSTRAINTS} " in line


def test_no_message_names_the_constraints_which_an_installed_user_lacks() -> None:
    modules = ROOT.glob("packages/*/src/**/*.py")
    assert [path for path in modules if CONSTRAINTS in path.read_text()] == []


@each_document
def test_no_document_offers_the_folder_of_an_app_to_install(document: Path) -> None:
    """pip would ask an index for the packages of ours that the folder needs."""
    assert re.findall(r"(?<![\w.])\./(?:apps|examples)/\S*", document.read_text()) == []


def test_the_constraints_name_the_folder_of_each_package() -> None:
    lines = (ROOT / CONSTRAINTS).read_text().splitlines()
    assert {line for line in lines if not line.startswith("#")} == {
        f"{name} @ file://${{PWD}}/{folder.relative_to(ROOT)}" for name, folder in OURS.items()
    }


def anchors(document: Path) -> set[str]:
    """The names of the headings of `document` in links."""
    headings = re.findall(r"^#+ (.*)$", document.read_text(), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


@each_document
def test_every_link_leads_somewhere(document: Path) -> None:
    text = re.sub(r"^```.*?^```", "", document.read_text(), flags=re.MULTILINE | re.DOTALL)
    for link in re.findall(r"\]\(([^)\s]+)\)", text):
        if "://" not in link and not link.startswith("mailto:"):
            path, _, heading = link.partition("#")
            target = document.parent / path if path else document
            assert target.exists(), link
            if heading and target.suffix == ".md":
                assert heading in anchors(target), link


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


def names(tree: ast.Module) -> set[str]:
    """What a module defines or imports."""
    found: set[str] = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.Import | ast.ImportFrom):
            found |= {alias.asname or alias.name for alias in node.names}
    for node in tree.body:
        if isinstance(node, ast.ClassDef | ast.FunctionDef | ast.AsyncFunctionDef):
            found.add(node.name)
        elif isinstance(node, ast.Assign | ast.AnnAssign):
            targets = node.targets if isinstance(node, ast.Assign) else [node.target]
            found |= {target.id for target in targets if isinstance(target, ast.Name)}
    return found


@cache
def definitions(file: Path) -> set[str]:
    """What a module defines, with the methods of its classes as `Class.method`."""
    tree = ast.parse(file.read_text())
    methods = {
        f"{item.name}.{method.name}"
        for item in tree.body
        if isinstance(item, ast.ClassDef)
        for method in item.body
        if isinstance(method, ast.FunctionDef | ast.AsyncFunctionDef)
    }
    return names(tree) | methods


@pytest.mark.parametrize(
    "file,name",
    re.findall(r"`([\w/]+\.py)`(?:,| \|) `([\w.]+)`", ARCHITECTURE.read_text()),
)
def test_the_architecture_names_functions_that_exist(file: str, name: str) -> None:
    (path,) = ROOT.glob(f"packages/*/src/{file}")
    assert name in definitions(path)


def test_the_readme_deploys_as_the_hosting_guide_does() -> None:
    """tests/deploy runs the commands of the guide."""
    (block,) = [code for code in blocks(ROOT / "README.md", "") if "docker" in code]
    guide = (ROOT / "docs/how_to/host_a_page.md").read_text()
    assert [line for line in block.splitlines() if f" {line}\n" not in guide] == []


def test_each_guarantee_has_a_test() -> None:
    document = (ROOT / "docs/reference/guarantees.md").read_text()
    cells = re.findall(r"^\| (.*?) \|", document, re.MULTILINE)
    promised = [cell for cell in cells if cell != "promise"]
    assert promised == [one["promise"] for one in PROMISES["guarantee"]]


def test_each_promise_names_a_test_that_exists() -> None:
    cited = [one["test"] for one in PROMISES["guarantee"]]
    for attacker in PROMISES["threat_model"].values():
        for quote, tests in attacker.items():
            assert tests, quote
            cited += tests
    for test in cited:
        named = re.fullmatch(r"(tests/\S+/test_\w+\.py)::(test_\w+)", test)
        assert named, test
        assert named[2] in definitions(ROOT / named[1]), test


def test_each_promise_of_the_threat_model_has_a_test() -> None:
    text = " ".join((ROOT / THREAT_MODEL).read_text().split())
    quotes = [quote for attacker in PROMISES["threat_model"].values() for quote in attacker]
    quoted: set[int] = set()
    for quote in (*quotes, *NOT_PROMISES):
        assert text.count(quote) == 1, f"{quote!r} must occur once in the text"
        quoted.update(range(text.index(quote), text.index(quote) + len(quote)))
    untested = [one.start() for one in PROMISE.finditer(text) if one.start() not in quoted]
    assert [text[start : start + 60] for start in untested] == []
