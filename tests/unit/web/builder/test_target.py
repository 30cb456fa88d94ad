"""The description of the page's Python."""

from pathlib import Path

import pytest
from packaging.requirements import Requirement

from tests.unit.web.builder.conftest import REPOSITORY
from wraft.web.builder.errors import BuildError
from wraft.web.builder.npm_packages import get_pyodide
from wraft.web.builder.target import Target, read_target

TARGET = Target("314.0.7", "3.14.2", "2026_0", "wasm32")


def test_the_target_is_read_from_npms_pyodide(tmp_path: Path) -> None:
    target = read_target(get_pyodide(REPOSITORY, tmp_path, print))
    assert target == TARGET
    assert (target.platform, target.short) == ("pyemscripten_2026_0", "314")
    with pytest.raises(BuildError, match="npm ci"):
        read_target(tmp_path)


@pytest.mark.parametrize(
    "marker, needed",
    [
        ('python_version >= "3.14"', True),
        ('python_version < "3.13"', False),
        ('sys_platform == "emscripten"', True),
        ('sys_platform == "win32"', False),
        ('extra == "test"', False),
    ],
)
def test_markers_are_evaluated_for_the_page(marker: str, needed: bool) -> None:
    requirement = Requirement(f"thing; {marker}")
    assert requirement.marker is not None
    assert requirement.marker.evaluate(TARGET.markers()) is needed
