"""Collecting the wheels of the page."""

import zipfile
from pathlib import Path

import pytest

from tests.unit.web.builder.conftest import PYPROJECT, MakeApp
from wraft.web.builder.errors import BuildError
from wraft.web.builder.target import Target
from wraft.web.builder.wheels import Wheelhouse, exclusive

TARGET = Target("314.0.7", "3.14.2", "2026_0", "wasm32")
ALONE = PYPROJECT.replace('dependencies = ["wraft-web"]\n', "")


def make_wheel(folder: Path, name: str, *requires: str) -> Path:
    path = folder / f"{name}-1.0-py3-none-any.whl"
    with zipfile.ZipFile(path, "w") as archive:
        lines = [f"Name: {name}", "Version: 1.0", "Metadata-Version: 2.1"]
        lines += [f"Requires-Dist: {one}" for one in requires]
        archive.writestr(f"{name}-1.0.dist-info/METADATA", "\n".join(lines))
    return path


@pytest.fixture
def said() -> list[str]:
    return []


def house(cache: Path, said: list[str], **options: object) -> Wheelhouse:
    defaults: dict[str, object] = {"sources": {}, "given": []}
    return Wheelhouse(TARGET, cache, say=said.append, **{**defaults, **options})  # type: ignore[arg-type]


def test_dependencies_are_collected(tmp_path: Path, said: list[str]) -> None:
    given = [
        make_wheel(tmp_path, "app", "lib[fast]>=0.5", 'never; sys_platform == "win32"'),
        make_wheel(tmp_path, "lib", 'quick; extra == "fast"', 'slow; extra == "slow"', "app"),
        make_wheel(tmp_path, "quick"),
        make_wheel(tmp_path, "unused"),
    ]
    wheels = house(tmp_path / "cache", said, given=given).collect(["app"])
    assert [wheel.name.partition("-")[0] for wheel in wheels] == ["app", "lib", "quick"]
    assert said == []


def test_the_extras_that_several_wheels_need_are_combined(tmp_path: Path, said: list[str]) -> None:
    given = [
        make_wheel(tmp_path, "app", "lib", "other"),
        make_wheel(tmp_path, "tool", "lib[fast]"),
        make_wheel(tmp_path, "lib", 'quick; extra == "fast"'),
        make_wheel(tmp_path, "other"),
        make_wheel(tmp_path, "quick"),
    ]
    wheels = house(tmp_path / "cache", said, given=given).collect(["app", "tool"])
    names = [wheel.name.partition("-")[0] for wheel in wheels]
    assert names == ["app", "lib", "other", "quick", "tool"]


def test_a_wheel_is_built_again_only_if_its_source_changed(
    tmp_path: Path, make_app: MakeApp, said: list[str]
) -> None:
    folder = make_app(pyproject=ALONE)
    cache = tmp_path / "cache"

    def collect() -> Path:
        (wheel,) = house(cache, said, sources={"tiny": folder}).collect(["tiny"])
        return wheel

    first = collect()
    assert first.name == "tiny-0.1.0-py3-none-any.whl"
    assert collect() == first
    assert said == ["building the wheel of tiny"]

    (folder / "src/tiny/page.py").write_text("class TinyPage:\n    name = 'changed'\n")
    second = collect()
    assert second != first
    assert not first.exists(), "the old wheel is removed"
    with zipfile.ZipFile(second) as archive:
        assert b"changed" in archive.read("tiny/page.py")
    assert len(said) == 2


def test_a_failed_build_is_reported_and_leaves_no_wheel(
    tmp_path: Path, make_app: MakeApp, said: list[str]
) -> None:
    folder = make_app(pyproject=ALONE.replace('version = "0.1.0"', 'version = "none"'))
    wheelhouse = house(tmp_path / "cache", said, sources={"tiny": folder})
    with pytest.raises(
        BuildError, match=r"(?s)wheel of tiny .* cannot be built with hatchling.build:.*none"
    ):
        wheelhouse.collect(["tiny"])
    assert list((tmp_path / "cache").rglob("*.whl")) == []


def test_builds_with_one_cache_exclude_each_other(tmp_path: Path) -> None:
    fcntl = pytest.importorskip("fcntl", reason="there are no such locks on this system")
    with exclusive(tmp_path), (tmp_path / "lock").open("w") as file, pytest.raises(BlockingIOError):
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    with (tmp_path / "lock").open("w") as file:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
