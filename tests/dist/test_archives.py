"""The archives have all that belongs to a published package, and nothing else."""

from __future__ import annotations

import subprocess
import sys
import tarfile
from pathlib import Path
from zipfile import ZipFile

import pytest

from tests.dist.environment import metadata
from tests.documents import OURS
from tools.dist.archives import PACKAGES
from tools.dist.pythons import SUPPORTED
from tools.dist.staging import repository

pytestmark = pytest.mark.nightly

each_package = pytest.mark.parametrize("package", PACKAGES, ids=lambda path: path.name)


def stem(package: Path) -> str:
    """The beginning of the names of a package's archives."""
    return next(str(name) for name in OURS if OURS[name] == package).replace("-", "_")


def wheel_of(package: Path, archives: Path) -> Path:
    (wheel,) = archives.glob(f"{stem(package)}-*.whl")
    return wheel


def test_an_index_accepts_the_archives(archives: Path) -> None:
    files = [*archives.glob("*.whl"), *archives.glob("*.tar.gz")]
    assert len(files) == 2 * len(PACKAGES)
    check = [sys.executable, "-m", "twine", "check", "--strict", *map(str, files)]
    done = subprocess.run(check, check=False, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout


@each_package
def test_a_wheel_has_the_modules_and_the_licence(package: Path, archives: Path) -> None:
    name = stem(package).replace("_", "/")
    with ZipFile(wheel_of(package, archives)) as archive:
        files = {file for file in archive.namelist() if ".dist-info/" not in file}
        rest = {file.partition(".dist-info/")[2] for file in archive.namelist()} - {""}
    sources = {
        str(path.relative_to(package / "src"))
        for path in (package / "src").rglob("*")
        if path.is_file() and "__pycache__" not in path.parts
    }
    assert files == sources
    assert f"{name}/py.typed" in files or name == "wraft"
    assert rest - {"entry_points.txt"} == {"METADATA", "RECORD", "WHEEL", "licenses/LICENSE"}


@each_package
def test_a_source_archive_has_what_a_build_needs(package: Path, archives: Path) -> None:
    (path,) = archives.glob(f"{stem(package)}-*.tar.gz")
    with tarfile.open(path) as archive:
        names = {name.partition("/")[2].partition("/")[0] for name in archive.getnames()}
    sources = {"src"} if (package / "src").is_dir() else set()
    assert names == {"LICENSE", "PKG-INFO", "README.md", "pyproject.toml", *sources}


@each_package
def test_the_metadata_is_complete(package: Path, archives: Path) -> None:
    fields = metadata(wheel_of(package, archives))
    assert fields.license_expression == "Apache-2.0"
    assert fields.license_files == ["LICENSE"]
    assert fields.description_content_type == "text/markdown"
    assert fields.requires_python is not None
    for version in SUPPORTED:
        assert version in fields.requires_python
        assert f"Programming Language :: Python :: {version}" in (fields.classifiers or ())
    links = (fields.project_urls or {}).values()
    assert bool(links) == bool(repository())
    assert all(link.startswith(repository()) for link in links)


def test_the_versions_fit_together(archives: Path) -> None:
    all_fields = [metadata(wheel) for wheel in archives.glob("*.whl")]
    versions = {fields.name: str(fields.version) for fields in all_fields}
    assert len(set(versions.values())) == 1
    for fields in all_fields:
        for need in fields.requires_dist or ():
            if need.name in versions:
                assert need.specifier, f"{fields.name} takes any version of {need.name}"
                assert versions[need.name] in need.specifier
