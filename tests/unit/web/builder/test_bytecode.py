"""Compiling the standard library and wheels."""

import zipfile
from pathlib import Path

import pytest

from wraft.web.builder.bytecode import STDLIB, Wheels, compiled_stdlib, compiled_wheels
from wraft.web.builder.nodejs import Runtime
from wraft.web.builder.wheels import exclusive

UNCHECKED_HASH = (1).to_bytes(4, "little")


@pytest.fixture(scope="module")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    path = tmp_path_factory.mktemp("wheel") / "tiny-0.1.0-py3-none-any.whl"
    with zipfile.ZipFile(path, "w") as archive:
        archive.writestr("tiny/__init__.py", "ONE = 1\n")
        archive.writestr("tiny/more/words.txt", "words")
        archive.writestr("alone.py", "TWO = 2\n")
        archive.writestr("tiny/old.py", "print 'of another Python'\n")
    return path


def test_the_standard_library_is_compiled_for_its_path_in_the_page(
    runtime: Runtime,
) -> None:
    with exclusive(runtime.cache):
        path = compiled_stdlib(runtime)
        assert compiled_stdlib(runtime._replace(say=pytest.fail)) == path, "it is cached"
    with zipfile.ZipFile(runtime.pyodide / STDLIB) as library:
        names = {f"{name}c" if name.endswith(".py") else name for name in library.namelist()}
    with zipfile.ZipFile(path) as library:
        assert set(library.namelist()) == names
        modules = {name: library.read(name) for name in names if name.endswith(".pyc")}
    assert {data[4:8] for data in modules.values()} == {UNCHECKED_HASH}
    assert len({data[:4] for data in modules.values()}) == 1, "one Python made them"
    for name, data in modules.items():
        place = f"/lib/python{runtime.target.short}.zip/{name.removesuffix('c')}"
        assert place.encode() in data


@pytest.mark.slow
def test_a_wheel_keeps_its_files_and_gets_bytecode(
    wheel: Path, runtime: Runtime, tmp_path: Path
) -> None:
    runtime = runtime._replace(cache=tmp_path)
    ((zipped,),) = compiled_wheels(runtime, Wheels([wheel], "/lib/x.zip", "beside"))
    first = contents(zipped)
    assert first == {
        "tiny/__init__.py",
        "tiny/__init__.pyc",
        "tiny/more/words.txt",
        "tiny/old.py",
        "alone.py",
        "alone.pyc",
    }
    ((unpacked,),) = compiled_wheels(runtime, Wheels([wheel], "/lib/folder", "pycache"))
    assert contents(unpacked) - first == {
        "tiny/__pycache__/__init__.cpython-314.pyc",
        "__pycache__/alone.cpython-314.pyc",
    }
    assert list(tmp_path.rglob("tiny-*.zip")) == [unpacked], "earlier results are removed"


def contents(path: Path) -> set[str]:
    with zipfile.ZipFile(path) as archive:
        return set(archive.namelist())
