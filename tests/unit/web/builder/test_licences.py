"""The text with the licences of everything that is served."""

import zipfile
from pathlib import Path

from wraft.web._tools.builder.licences import Part, wheel_part


def test_a_wheel_has_its_licence(tmp_path: Path) -> None:
    wheel = tmp_path / "thing-1.0-py3-none-any.whl"
    with zipfile.ZipFile(wheel, "w") as archive:
        archive.writestr(
            "thing-1.0.dist-info/METADATA",
            "Name: thing\nVersion: 1.0\nLicense-Expression: MIT\n"
            "Project-URL: Home, https://example.org/thing\n",
        )
        archive.writestr("thing-1.0.dist-info/licenses/LICENSE.txt", "Take it.")
        archive.writestr("thing/license.py", "no licence text")
    assert wheel_part(wheel) == Part(
        "thing", "1.0", "MIT", "https://example.org/thing", ("Take it.",)
    )
