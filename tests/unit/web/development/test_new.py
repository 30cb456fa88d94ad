"""Making a new app."""

import os
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from wraft.cli import main
from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.project import read_app
from wraft.web._tools.cli import check_name, create_app


@pytest.fixture
def app(tmp_path: Path) -> Path:
    folder = tmp_path / "shopping-list"
    create_app(folder)
    return folder


def test_a_new_app_passes_its_tests_without_an_installation(app: Path) -> None:
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider"],
        cwd=app,
        env={**os.environ, "PYTHONDONTWRITEBYTECODE": "1"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr


def test_its_name_is_everywhere(app: Path) -> None:
    settings = read_app(app)
    assert (settings.name, settings.title) == ("shopping-list", "Shopping list")
    assert settings.entry == "shopping_list.page:app"
    assert settings.styles == (app / "src/shopping_list/style.css",)
    assert tomllib.loads((app / "pyproject.toml").read_text())["project"]["name"] == settings.name
    for path in app.rglob("*"):
        if path.is_file():
            text = path.read_text().lower()
            assert not any(word in text for word in ("my app", "my-app", "my_app", "template"))


@pytest.mark.parametrize(
    "name, sentence",
    [
        (
            "Shop",
            "at most 32 characters from a-z, 0-9 and '-', starting with a letter, as in my-app",
        ),
        ("my_app", "Use at most 32"),
        ("x" * 33, "Use at most 32"),
        ("class", "is reserved"),
        ("static", "is reserved"),
        ("json", "A Python package named json already exists"),
        ("wraft", "A Python package named wraft already exists"),
    ],
)
def test_a_name_that_would_fail_later_is_refused(name: str, sentence: str) -> None:
    with pytest.raises(BuildError) as caught:
        check_name(name)
    assert sentence in str(caught.value)


def test_an_existing_folder_is_not_changed(app: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (app / "README.md").write_text("mine")
    assert main(["web", "new", str(app)]) == 1
    assert "already exists: choose another name, or remove it" in capsys.readouterr().err
    assert (app / "README.md").read_text() == "mine"
