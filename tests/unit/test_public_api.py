"""The boundary between public and private modules holds, and all names of modules resolve."""

import re
import subprocess
from collections.abc import Iterator
from functools import cache
from importlib import import_module
from itertools import filterfalse
from symtable import symtable

import pytest

from tools.harness.repository import ROOT

MODULES = {
    ".".join(path.relative_to(source).with_suffix("").parts).removesuffix(".__init__"): path
    for source in ROOT.glob("packages/*/src")
    for path in source.rglob("*.py")
}
SUPPORT = "|".join(
    re.escape(name)
    for name in MODULES
    if name.startswith(("wraft.cli.", "wraft.transport.common."))
)
PRIVATE = rf"(?:wraft[\w.]*\.(?:_[a-z]|unstable)|(?:{SUPPORT})\b)[\w.]*"
# They check, show and preload what is inside. A keeper and its transport speak Raft's own protocol.
INSIDERS = (
    r"packages/(raft-testing|keeper|transport-keeper)/src|apps/visualization/src|.*/preloaded\.py"
)
NOT_MODULES = r"wraft\.(bin|commands|conf|lock|md|states|test|used|zip|core\.missing)\b"
INVENTS_PATHS = "tests/unit/tools/"


def files(*patterns: str) -> Iterator[tuple[str, str]]:
    """Yield the name and the content of each matching text file in the repository."""
    command = ["git", "-c", "safe.directory=*", "grep", "-Il", "", "--", *patterns]
    for name in subprocess.check_output(command, cwd=ROOT, text=True).splitlines():
        yield name, (ROOT / name).read_text(encoding="utf-8")


def imports(text: str) -> Iterator[str]:
    """Yield the full name of everything that a program or a document imports from us."""
    yield from re.findall(r"\bimport (wraft\.[\w.]+)", text)
    for module, items in re.findall(r"from (wraft\S*) import (\([^)]*|[\w, ]+)", text):
        for name in re.findall(r"\w+", re.sub(r"#.*| as \w+", "", items)):
            yield f"{module}.{name}"


@cache
def resolves(name: str) -> bool:
    """Read sources instead of importing them, because some modules need a browser."""
    parent, _, last = name.rpartition(".")
    if name in MODULES or not parent:
        return name in MODULES
    if parent in MODULES:
        return last.startswith("__") or last in names_in(parent)
    return resolves(parent)


@cache
def names_in(module: str) -> set[str]:
    source = MODULES[module].read_text(encoding="utf-8")
    return set(symtable(source, module, "exec").get_identifiers())


def is_public_package(name: str) -> bool:
    is_package = MODULES[name].name == "__init__.py"
    return is_package and not re.match(PRIVATE, name) and "__all__" in names_in(name)


def test_the_reference_lists_exactly_the_modules_that_look_public() -> None:
    table = (ROOT / "docs/reference/api/index.md").read_text().partition("## Public modules")[2]
    listed = {"wraft.__main__", "wraft.testing.__main__", "wraft.cli", "wraft.keeper"}  # programs
    for package, others in re.findall(r"\| `(wraft\S+)` (.*)", table):
        listed |= {package, *(f"{package}.{name}" for name in re.findall(r"\w+", others))}
    assert {name for name in MODULES if not re.match(PRIVATE, name)} == listed


def test_guides_examples_and_apps_use_only_public_modules() -> None:
    used = [
        (file, name) for file, text in files("*.md", "apps", "examples") for name in imports(text)
    ]
    for file, text in files("*README.md", "docs/how_to", "docs/tutorials", "docs/reference/api"):
        used += [(file, name) for name in re.findall(PRIVATE, text)]
    private = [(file, name) for file, name in used if re.match(PRIVATE, name)]
    assert [(file, name) for file, name in private if not re.match(INSIDERS, file)] == []


def test_no_package_imports_the_private_modules_of_another() -> None:
    for file, text in files("packages/*.py"):
        for name in imports(text):
            package = re.match(r"wraft(\.storage|\.transport)?\.\w+", name)
            is_insider = re.match(INSIDERS, file) and ("keeper/src" not in file or ".core." in name)
            if package and re.search(r"\._[a-z]", name) and not is_insider:
                assert f"/{package[0].replace('.', '/')}/" in file, f"{file} imports {name}"


def test_storages_and_transports_use_only_the_public_api_of_the_core() -> None:
    plug_ins = files("packages/storage-*.py", "packages/transport-*.py", ":!*/transport-keeper/*")
    used = [(file, name) for file, text in plug_ins for name in imports(text)]
    from_core = [(file, name) for file, name in used if name.startswith("wraft.core")]
    assert from_core
    assert [(file, name) for file, name in from_core if re.match(PRIVATE, name)] == []


@pytest.mark.slow
def test_every_dotted_name_and_path_of_ours_resolves() -> None:
    """Strings, scripts and tests that rarely run also name modules."""
    texts = dict(files())
    loggers = re.findall(r'getLogger\("(.*?)"', "".join(texts.values()))
    others = {*loggers, "wraft.storage", "wraft.transport"}
    missing: list[tuple[str, str]] = []
    for file, text in texts.items():
        dotted = re.findall(r"(?<![\w./-])wraft(?>(?:\.\w+)+)(?!\{)", text)
        unknown = filterfalse(resolves, {*dotted, *imports(text)} - others)
        missing += [(file, name) for name in unknown if not re.match(NOT_MODULES, name)]
        if file.startswith(INVENTS_PATHS):
            continue
        paths = re.findall(
            r"\bpackages/[\w-]+/(?:src|README|pyproject)(?>(?:[/.][\w-]+)*)(?![*{])", text
        )
        inner = re.findall(r"(?<![\w/-])wraft/\w+/[\w/]+\.(?:py|m?js|css)\b", text)
        paths += [f"packages/*/src/{path}" for path in inner]
        missing += [(file, path) for path in paths if not any(ROOT.glob(path))]
    assert not missing, "\n".join(map(" names ".join, missing))


@pytest.mark.parametrize("name", ["wraft.core", "wraft.node"])
def test_a_lazy_module_lists_all_its_exports(name: str) -> None:
    module = import_module(name)
    assert set(module.__all__) <= set(dir(module))


@pytest.mark.parametrize("name", [name for name in MODULES if is_public_package(name)])
def test_no_export_is_defined_in_an_unstable_module(name: str) -> None:
    module = import_module(name)
    origins = {name: getattr(getattr(module, name), "__module__", "") for name in module.__all__}
    assert {name: origin for name, origin in origins.items() if "unstable" in origin} == {}
