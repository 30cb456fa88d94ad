"""`make release` sets all versions, closes the changelog's section, and tags the commit."""

from __future__ import annotations

import subprocess
from pathlib import Path

import pytest

from tools.harness.repository import ROOT
from tools.release import ReleaseError, release, section, set_version, version_files

CHANGELOG = "# Changelog\n\n## Unreleased\n\n- News\n"


@pytest.fixture
def repository(tmp_path: Path) -> Path:
    """A repository with one package."""
    (tmp_path / "packages/a/src/a").mkdir(parents=True)
    (tmp_path / "packages/a/src/a/__init__.py").write_text('__version__ = "0.1.0"\n')
    (tmp_path / "packages/a/pyproject.toml").write_text(
        '[project]\nversion = "0.1.0"\ndependencies = ["c==4", "wraft-b[x,y]==0.1.0"]\n'
    )
    (tmp_path / "CHANGELOG.md").write_text(CHANGELOG)
    git(tmp_path, "init", "--quiet")
    git(tmp_path, "config", "user.name", "A")
    git(tmp_path, "config", "user.email", "a@example.org")
    git(tmp_path, "add", ".")
    git(tmp_path, "commit", "--quiet", "--message", "Begin")
    return tmp_path


def git(folder: Path, *arguments: str) -> str:
    return subprocess.check_output(["git", *arguments], cwd=folder, text=True).strip()


def test_a_release_is_a_tagged_commit_with_the_new_version(repository: Path) -> None:
    release("0.2.0", repository)
    assert git(repository, "describe", "--dirty") == "v0.2.0"
    pyproject = (repository / "packages/a/pyproject.toml").read_text()
    assert 'version = "0.2.0"' in pyproject
    assert '["c==4", "wraft-b[x,y]==0.2.0"]' in pyproject
    assert '"0.2.0"' in (repository / "packages/a/src/a/__init__.py").read_text()
    changelog = (repository / "CHANGELOG.md").read_text()
    assert section(changelog, "0.2.0") == "- News"
    assert section(changelog, "Unreleased") == ""


@pytest.mark.parametrize(
    "version,reason",
    [("0.2", None), ("later", "is no version"), ("0.1.9", "must be newer than 0.2")],
)
def test_a_version_must_be_new(repository: Path, version: str, reason: str | None) -> None:
    git(repository, "tag", "v0.2" if reason else "v0.1.9")
    if reason is None:
        release(version, repository)
        return
    with pytest.raises(ReleaseError, match=reason):
        release(version, repository)


def test_nothing_is_released_with_uncommitted_changes_or_without_news(repository: Path) -> None:
    (repository / "new").touch()
    with pytest.raises(ReleaseError, match="uncommitted changes"):
        release("0.2.0", repository)
    (repository / "new").unlink()
    release("0.2.0", repository)
    with pytest.raises(ReleaseError, match="what is new"):
        release("0.3.0", repository)
    assert git(repository, "status", "--porcelain") == ""


def test_all_packages_and_apps_have_one_version_and_need_it_of_each_other() -> None:
    files = {path: path.read_text() for path in version_files(ROOT)}
    version = files[ROOT / "packages/raft-core/pyproject.toml"].partition('\nversion = "')[2]
    version = version.partition('"')[0]
    assert {path for path, text in files.items() if set_version(text, version) != text} == set()
