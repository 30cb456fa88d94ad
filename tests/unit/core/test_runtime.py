"""The runtime of a State changes with what its code can use, and with nothing else."""

import shutil
import sys
import zoneinfo
from importlib import invalidate_caches
from types import SimpleNamespace

import pytest

from wraft.core._release import runtime_of
from wraft.core._release.fingerprint import Code

REQUIREMENTS = (
    "needed>=1",
    'optional; extra == "fast"',
    'colours; extra == "all"',
    "checker ; extra == 'dev'",
    'flake8 >= 7 ; extra == "all"',  # as in idna, which anyio and requests require
)
MATTERS = dict.fromkeys(("fees", "needed", "optional", "colours"), True)
MATTERS |= dict.fromkeys(("checker", "flake8", "other"), False)


class Releases(SimpleNamespace):
    __hash__ = object.__hash__
    __eq__ = object.__eq__


def runtime(source):
    invalidate_caches()
    code = Code("shop:Shop", {"shop.py": source})
    return runtime_of(Releases(code=code, own=None, copies={}), None)


@pytest.fixture
def install(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(tmp_path)

    def install(name, version, requirements=()):
        shutil.rmtree(folder := tmp_path / f"{name}.dist-info", ignore_errors=True)
        folder.mkdir()
        lines = [f"Name: {name}", f"Version: {version}"]
        lines += [f"Requires-Dist: {requirement}" for requirement in requirements]
        (folder / "METADATA").write_text("\n".join(lines))
        (folder / "top_level.txt").write_text(name)

    return install


@pytest.mark.slow
@pytest.mark.parametrize("upgraded, matters", MATTERS.items())
def test_only_the_packages_that_the_code_can_use_matter(install, upgraded, matters):
    for name in MATTERS:
        install(name, 1, REQUIREMENTS if name == "fees" else ())
    before = runtime("from fees import RATE")
    install(upgraded, 2, REQUIREMENTS if upgraded == "fees" else ())
    assert (runtime("from fees import RATE") != before) == matters


@pytest.mark.slow
def test_a_package_without_metadata_is_identified_by_its_source(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(tmp_path)
    (tmp_path / "fees.py").write_text("RATE = 1")
    before = runtime("import fees")
    (tmp_path / "fees.py").write_text("RATE = 2")
    assert runtime("import fees").libraries != before.libraries


@pytest.mark.parametrize("module, matters", [("email.utils", True), ("heapq", False)])
def test_pythons_version_matters_if_the_code_uses_its_library(monkeypatch, module, matters):
    before = runtime(f"import {module}")
    with monkeypatch.context() as patch:
        patch.setattr(sys, "version_info", (3, 99, 0))
        after = runtime(f"import {module}")
    assert (after.libraries, after.platform != before.platform) == (before.libraries, matters)


@pytest.mark.slow
@pytest.mark.parametrize(
    "source, matters", [("from zoneinfo import ZoneInfo", True), ("import datetime", False)]
)
def test_the_time_zone_database_counts_if_the_code_can_read_it(
    install, tmp_path, monkeypatch, source, matters
):
    (folder := tmp_path / "zones").mkdir()
    monkeypatch.setattr(zoneinfo, "TZPATH", (str(folder),))
    seen = set()
    for package, system in (1, "a"), (2, "a"), (2, "b"):
        install("tzdata", package)
        (folder / "Berlin").write_text(system)
        seen.add(runtime(source))
    assert len(seen) == (3 if matters else 1)


@pytest.mark.slow
def test_the_systems_database_does_not_count_once_the_state_has_opted_out(install, monkeypatch):
    install("tzdata", 1)
    monkeypatch.setattr(zoneinfo, "TZPATH", ())
    assert runtime("import zoneinfo").libraries == runtime("import tzdata").libraries


@pytest.mark.slow
@pytest.mark.parametrize("has_metadata", [True, False])
@pytest.mark.parametrize(
    "source", ["import acme.rules", "from acme import rules", "from acme.rules.tax import RATE"]
)
def test_only_the_imported_part_of_a_namespace_matters(install, tmp_path, source, has_metadata):
    def upgrade(name, version):
        (folder := tmp_path / "acme" / name).mkdir(parents=True, exist_ok=True)
        (folder / "__init__.py").write_text(f"VERSION = {version}")
        if has_metadata or name == "logs":
            install(f"acme_{name}", version)
            (tmp_path / f"acme_{name}.dist-info/top_level.txt").write_text("acme")
            (tmp_path / f"acme_{name}.dist-info/RECORD").write_text(f"acme/{name}/__init__.py,,")

    upgrade("rules", 1)
    upgrade("logs", 1)
    try:
        before = runtime(source)
        upgrade("logs", 2)
        assert runtime(source) == before
        upgrade("rules", 2)
        assert runtime(source) != before
    finally:
        sys.modules.pop("acme", None)
