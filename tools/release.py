"""Makes a release in this checkout: `make release VERSION=1.2.3`.

`python -m tools.release notes 1.2.3` prints the release notes.
"""

from __future__ import annotations

import re
import subprocess
import sys
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

from packaging.version import InvalidVersion, Version

from tools.dist.staging import description, repository
from tools.harness.repository import ROOT

UNRELEASED: Final = "Unreleased"


class ReleaseError(Exception):
    """The release cannot be made. Nothing was changed."""


def version_files(root: Path) -> list[Path]:
    """Return the files that have the version of the packages and apps."""
    patterns = ("pyproject.toml", "src/*/__init__.py", "src/wraft/*/__init__.py")
    paths = (path for pattern in patterns for path in root.glob(f"*/*/{pattern}"))
    return sorted(path for path in paths if not path.is_relative_to(root / "node_modules"))


def set_version(text: str, version: str) -> str:
    """Set the version of a package in one of its files, and that of our packages that it needs."""
    text = re.sub(
        r'^((?:__)?version(?:__)? = )"[^"]*"', rf'\g<1>"{version}"', text, flags=re.MULTILINE
    )
    return re.sub(r'("wraft-[^"=]+==)[^";]*', rf"\g<1>{version}", text)


def section(changelog: str, title: str) -> str:
    """Return the text below a heading like `## 1.2.3 (2026-12-24)`, or "" without one."""
    heading = rf"^## {re.escape(title)}(?: \(.*\))?\n(.*?)(?=^## |\Z)"
    found = re.search(heading, changelog, re.MULTILINE | re.DOTALL)
    return found[1].strip() if found else ""


def close_section(changelog: str, version: str, date: str) -> str:
    """Give the unreleased changes their version, and begin a new section.

    :raises ReleaseError: there are none
    """
    if not section(changelog, UNRELEASED):
        raise ReleaseError(f"CHANGELOG.md has nothing under {UNRELEASED!r}: what is new?")
    heading = f"## {UNRELEASED}\n"
    return changelog.replace(heading, f"{heading}\n## {version} ({date})\n", 1)


def release(version: str, root: Path = ROOT) -> None:
    """Set the version, commit, and add a tag. Publishes nothing.

    :raises ReleaseError: the version is invalid or not new, or there are uncommitted changes
    """
    changelog = root / "CHANGELOG.md"
    try:
        new = Version(version)
    except InvalidVersion:
        raise ReleaseError(f"{version!r} is no version: use one like 1.2.3") from None
    latest = max(map(Version, _git(root, "tag", "--list", "v*").split()), default=None)
    if latest is not None and new <= latest:
        raise ReleaseError(f"{version} must be newer than {latest}")
    if _git(root, "status", "--porcelain"):
        raise ReleaseError("There are uncommitted changes: commit or remove them first")
    today = datetime.now(UTC).date().isoformat()
    closed = close_section(changelog.read_text(encoding="utf-8"), str(new), today)
    changelog.write_text(closed, encoding="utf-8")
    for path in version_files(root):
        text = path.read_text(encoding="utf-8")
        path.write_text(set_version(text, str(new)), encoding="utf-8")
    _git(root, "commit", "--all", "--message", f"Release {new}")
    _git(root, "tag", "--annotate", f"v{new}", "--message", f"Version {new}")


def _git(root: Path, *arguments: str) -> str:
    done = subprocess.run(
        ["git", *arguments], cwd=root, check=False, capture_output=True, text=True
    )
    if done.returncode != 0:
        raise ReleaseError(f"git {arguments[0]} failed: {done.stderr.strip()}")
    return done.stdout.strip()


def main(arguments: list[str]) -> int:
    """Run the command; return its exit status."""
    match arguments:
        case ["notes", version]:
            notes = section((ROOT / "CHANGELOG.md").read_text(encoding="utf-8"), version)
            notes = description(notes, ".", repository(), f"v{version}")
            print(notes or f"CHANGELOG.md has no section {version}")
            return 0 if notes else 1
        case [version]:
            try:
                release(version)
            except ReleaseError as error:
                print(f"!! {error}", file=sys.stderr)
                return 1
            print(f"== Version {version} is committed and tagged. Publish it with:")
            print(f"   git push --atomic origin HEAD v{version}")
            print(f"== Or undo it: git tag --delete v{version} && git reset --hard HEAD~1")
            return 0
    print("!! Usage: make release VERSION=1.2.3", file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
