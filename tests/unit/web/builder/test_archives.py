"""Bytecode, archives and the snapshot. tests/browser/shell/test_snapshot.py loads it in a page."""

import io
import json
import zipfile
import zlib
from collections.abc import Iterable
from pathlib import Path

import pytest

from tests.unit.web.builder.conftest import REPOSITORY
from wraft.web.builder.archives import STDLIB, compiled_stdlib, make_snapshot, pack
from wraft.web.builder.project import sources
from wraft.web.builder.pyodide import Pyodide, open_pyodide
from wraft.web.builder.wheels import Wheelhouse

UNCHECKED_HASH = (1).to_bytes(4, "little")
BUILDER = "wraft/web/builder/site.py"


def make_wheel(folder: Path, name: str, *files: str) -> Path:
    path = folder / f"{name}-0.1.0-py3-none-any.whl"
    with zipfile.ZipFile(path, "w") as archive:
        for file in (*files, f"{name}-0.1.0.dist-info/METADATA"):
            archive.writestr(file, "")
    return path


@pytest.mark.slow
def test_wheels_of_modules_are_zipped_and_the_others_go_into_site_packages(
    pyodide: Pyodide, tmp_path: Path
) -> None:
    shell = [
        make_wheel(tmp_path, "plain", "plain/__init__.py", "plain/py.typed"),
        make_wheel(tmp_path, "native", "native/__init__.py", "native/_core.so"),
        make_wheel(tmp_path, "wraft.web", "wraft/web/app.py", "wraft/web/static/boot.mjs", BUILDER),
    ]
    apps = [make_wheel(tmp_path, "drawn", "drawn/__init__.py", "drawn/picture.svg")]
    pyodide = pyodide._replace(cache=tmp_path / "cache")
    packed = pack(pyodide, shell, apps)
    modules = {"plain/__init__.py", "plain/py.typed", "wraft/web/app.py", "wraft/web/app.pyc"}
    assert zipped(packed.modules) == modules
    assert zipped(packed.ahead) == modules | {"plain/__init__.pyc"}
    shared = {"native/__init__.py", "native/_core.so"}
    compiled = {"native/__pycache__/__init__.cpython-314.pyc"}
    assert concatenated(packed.shared) == (shared | compiled, ["native/_core.so"])
    drawn = {"drawn/__init__.py", "drawn/__pycache__/__init__.cpython-314.pyc"}
    drawn |= {"drawn/picture.svg"}
    assert concatenated(packed.files) == (shared | drawn, ["native/_core.so"])
    assert pack(pyodide, shell, apps) == packed, "equal wheels make equal bytes"


def zipped(archive: bytes) -> set[str]:
    with zipfile.ZipFile(io.BytesIO(archive)) as opened:
        return packages(opened.namelist())


def concatenated(files: bytes) -> tuple[set[str], list[str]]:
    head, _, contents = zlib.decompress(files).partition(b"\n")
    described = json.loads(head)
    assert sum(described["sizes"].values()) == len(contents)
    return packages(described["sizes"]), described["linked"]


def packages(names: Iterable[str]) -> set[str]:
    return {name for name in names if ".dist-info/" not in name and not name.endswith("/")}


@pytest.mark.slow
def test_the_standard_library_is_compiled_for_its_path_in_the_page(
    pyodide: Pyodide,
) -> None:
    with open_pyodide(REPOSITORY, pyodide.cache, print):
        path = compiled_stdlib(pyodide)
        assert compiled_stdlib(pyodide._replace(say=pytest.fail)) == path, "it is cached"
    with zipfile.ZipFile(pyodide.folder / STDLIB) as library:
        names = {f"{name}c" if name.endswith(".py") else name for name in library.namelist()}
    with zipfile.ZipFile(path) as library:
        assert set(library.namelist()) == names
        modules = {name: library.read(name) for name in names if name.endswith(".pyc")}
    assert {data[4:8] for data in modules.values()} == {UNCHECKED_HASH}
    assert len({data[:4] for data in modules.values()}) == 1, "one Python made them"
    for name, data in modules.items():
        place = f"/lib/python314.zip/{name.removesuffix('c')}"
        assert place.encode() in data


@pytest.mark.slow
def test_a_module_that_cannot_be_compiled_stays_as_it_is(pyodide: Pyodide, tmp_path: Path) -> None:
    pyodide = pyodide._replace(cache=tmp_path / "cache")
    wheel = make_wheel(tmp_path, "tiny", "alone.py")
    pack(pyodide, [], [wheel])
    with zipfile.ZipFile(wheel, "a") as archive:
        archive.writestr("old.py", "print 'of another Python'")
    files, _ = concatenated(pack(pyodide, [], [wheel]).files)
    assert files == {"alone.py", "__pycache__/alone.cpython-314.pyc", "old.py"}
    assert len([*pyodide.cache.rglob("tiny-*.zip")]) == 1, "earlier results are removed"


@pytest.mark.slow
def test_a_snapshot_has_the_imported_modules_and_is_made_once(
    pyodide: Pyodide, tmp_path: Path
) -> None:
    with open_pyodide(REPOSITORY, pyodide.cache, print):
        lock = tmp_path / "shell.lock"
        lock.write_text((REPOSITORY / "apps/todo/wraft.lock").read_text())
        wheels = Wheelhouse(pyodide, sources(REPOSITORY)).collect({lock: ["wraft-web"]})
        made_of = (compiled_stdlib(pyodide), pack(pyodide, wheels, []), "wraft.web.preloaded")
        path = make_snapshot(pyodide, *made_of)
        assert make_snapshot(pyodide._replace(say=pytest.fail), *made_of) == path
        memory = zlib.decompress(path.read_bytes())
    assert len(memory) > 20_000_000
    assert b"/lib/site-modules.zip/wraft/core/consensus/raft.py" in memory
