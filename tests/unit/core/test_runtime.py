"""The runtime of a State changes with what its code can use, and with nothing else."""

import shutil
import sys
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
