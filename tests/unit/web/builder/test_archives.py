"""What the archives have. tests/browser/shell/test_snapshot.py loads them in a page."""

import io
import zipfile
from pathlib import Path

import pytest

from wraft.web._tools.builder.archives import MODULES, Program, imports_of, pack, split_files
from wraft.web._tools.builder.pyodide import Pyodide, open_pyodide


def make_wheel(folder: Path, name: str, files: dict[str, str]) -> Path:
    path = folder / f"{name}-0.1.0-py3-none-any.whl"
    with zipfile.ZipFile(path, "w") as archive:
        for file, text in files.items():
            archive.writestr(zipfile.ZipInfo(file), text)
    return path


def test_the_imports_of_an_app_are_found_without_running_it(tmp_path: Path) -> None:
    source = "import csv, app.b\nfrom . import b\ndef late():\n    from email import utils"
    wheel = make_wheel(tmp_path, "app", {"app/a.py": source, "app/b.py": "print 'old'"})
    assert imports_of(wheel) == ["from email import utils", "import csv"]


def test_a_call_that_names_a_codec_or_a_module_counts_as_an_import(tmp_path: Path) -> None:
    source = "a.encode('Windows-1252'); open(b, encoding='koi8-r'); import_module('csv'); f('x')"
    assert imports_of(make_wheel(tmp_path, "app", {"app/a.py": source})) == [
        *("import csv", "import encodings.cp1252", "import encodings.koi8_r")
    ]


@pytest.mark.parametrize(
    "file, source, is_needed",
    [
        ("app/_releases/r1/app/state.py", "from library import check", True),
        ("app/_releases/r1/app/state.py", "import re, msgspec, wraft.core", False),
        ("app/page.py", "import library", False),
    ],
)
def test_only_an_app_whose_state_imports_a_library_gets_what_finds_its_version(
    tmp_path: Path, file: str, source: str, *, is_needed: bool
) -> None:
    imports = imports_of(make_wheel(tmp_path, "app", {file: source}))
    assert any("importlib.metadata" in statement for statement in imports) is is_needed


@pytest.mark.nightly
def test_the_core_keeps_only_the_annotations_that_are_read(
    pyodide: Pyodide, tmp_path: Path
) -> None:
    source = (
        "class A:\n field: 'Field'\n def __init__(self, a: 'Constructor'): ...\n"
        " def apply(self, a: 'Applied'): ...\n def other(self, a: 'Unread') -> 'Unread': ..."
    )
    modules = "wraft/core/errors.py", "wraft/web/html.py"
    wheel = make_wheel(tmp_path, "shell", dict.fromkeys(modules, source))
    with open_pyodide(pyodide.cache, print):
        packed = pack(pyodide, Program([wheel], ["import wraft.core.errors, wraft.web.html"]), [])
    files = split_files(packed.shared["wraft.bin"])
    core, web = (files[f"site-packages/{module}c"] for module in modules)
    assert all(name in core for name in (b"Field", b"Constructor", b"Applied"))
    assert b"Unread" not in core
    assert b"Unread" in web


@pytest.mark.nightly
def test_pages_get_what_they_import_and_each_app_gets_its_own(
    pyodide: Pyodide, tmp_path: Path
) -> None:
    used = '"""A docstring."""\nimport colorsys\ndef check(): assert 0 > 1, "a check"'
    files = {"wraft/used.py": used, "wraft/fake.py": "", "wraft/web/_tools/builder/site.py": ""}
    shell = Program([make_wheel(tmp_path, "shell", files)], ["import wraft.used"])
    drawn = {"drawn/__init__.py": "", "drawn/picture.svg": "", "drawn/old.py": "print 'old'"}
    one = Program([make_wheel(tmp_path, "drawn", drawn)], ["import missing", "import sched"])
    two = Program([], ["import sched, colorsys"])
    with open_pyodide(pyodide.cache, print):
        packed = pack(pyodide, shell, [one, two])
        assert pack(pyodide._replace(say=pytest.fail), shell, [one, two]) == packed
        assert pack(pyodide, shell, [two]).shared == packed.shared, "apps do not change these"
    library, ours = map(split_files, packed.shared.values())
    assert {"colorsys.pyc", "traceback.pyc"} <= library.keys()
    assert not {"sched.pyc", "unittest/__init__.pyc"} & library.keys()
    assert ours.keys() == {"site-packages/wraft/used.pyc", f"left-out/{MODULES}.txt"}
    assert b"A docstring" not in ours["site-packages/wraft/used.pyc"]
    assert b"a check" in ours["site-packages/wraft/used.pyc"]
    whole = (*drawn, "drawn/__pycache__/__init__.cpython-314.pyc")
    first, second = map(split_files, packed.apps)
    assert first.keys() == {"sched.pyc", *(f"site-packages/{name}" for name in whole)}
    assert second.keys() == {"sched.pyc"}
    with zipfile.ZipFile(io.BytesIO(packed.left_out[MODULES])) as left_out:
        assert left_out.namelist() == ["wraft/fake.pyc", "wraft/used.pyc"]
