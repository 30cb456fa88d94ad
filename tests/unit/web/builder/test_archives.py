"""Which files of the wheels are in which archive."""

import io
import json
import zipfile
import zlib
from collections.abc import Iterable
from pathlib import Path

import pytest

from wraft.web.builder.archives import pack
from wraft.web.builder.nodejs import Runtime

BUILDER = "wraft/web/builder/site.py"


def make_wheel(folder: Path, name: str, *files: str) -> Path:
    path = folder / f"{name}-0.1.0-py3-none-any.whl"
    with zipfile.ZipFile(path, "w") as archive:
        for file in (*files, f"{name}-0.1.0.dist-info/METADATA"):
            archive.writestr(file, "")
    return path


@pytest.mark.slow
def test_wheels_of_modules_are_zipped_and_the_others_go_into_site_packages(
    runtime: Runtime, tmp_path: Path
) -> None:
    shell = [
        make_wheel(tmp_path, "plain", "plain/__init__.py", "plain/py.typed"),
        make_wheel(tmp_path, "native", "native/__init__.py", "native/_core.so"),
        make_wheel(tmp_path, "wraft.web", "wraft/web/app.py", "wraft/web/static/boot.mjs", BUILDER),
    ]
    apps = [make_wheel(tmp_path, "drawn", "drawn/__init__.py", "drawn/picture.svg")]
    runtime = runtime._replace(cache=tmp_path / "cache")
    packed = pack(runtime, shell, apps)
    modules = {"plain/__init__.py", "plain/py.typed", "wraft/web/app.py", "wraft/web/app.pyc"}
    assert zipped(packed.modules) == modules
    assert zipped(packed.ahead) == modules | {"plain/__init__.pyc"}
    shared = {"native/__init__.py", "native/_core.so"}
    compiled = {"native/__pycache__/__init__.cpython-314.pyc"}
    assert concatenated(packed.shared) == (shared | compiled, ["native/_core.so"])
    drawn = {"drawn/__init__.py", "drawn/__pycache__/__init__.cpython-314.pyc"}
    drawn |= {"drawn/picture.svg"}
    assert concatenated(packed.files) == (shared | drawn, ["native/_core.so"])
    assert pack(runtime, shell, apps) == packed, "equal wheels make equal bytes"


def zipped(archive: bytes) -> set[str]:
    with zipfile.ZipFile(io.BytesIO(archive)) as opened:
        return packages(opened.namelist())


def concatenated(files: bytes) -> tuple[set[str], list[str]]:
    head, _, contents = zlib.decompress(files).partition(b"\n")
    described = json.loads(head)
    assert sum(described["sizes"].values()) == len(contents)
    return packages(described["sizes"]), described["linked"]


def packages(names: Iterable[str]) -> set[str]:
    return {name for name in names if ".dist-info/" not in name}
