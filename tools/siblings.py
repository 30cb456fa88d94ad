"""A build hook that makes pip take our other packages from the same folder or git commit.

Otherwise pip would search an index for them, where someone else may own the names. uv needs no
help, because it reads the workspace. `make dist` builds without this hook.
"""

import os
import subprocess
import tomllib
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from packaging.requirements import Requirement
from packaging.specifiers import SpecifierSet


class Siblings(BuildHookInterface[Any]):
    """Replaces the version in each requirement of a sibling package with its URL."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:  # noqa: ARG002
        tracker = os.environ.get("PIP_BUILD_TRACKER")  # This is how hatchling itself detects pip.
        if tracker is None:
            return
        root = Path(self.root).parents[1]
        prefix = f"{root.as_uri()}/"
        if _is_temporary(root, Path(tracker).parent):
            prefix = f"{_git_url(root)}#subdirectory="
        folders = {
            tomllib.loads(path.read_text(encoding="utf-8"))["project"]["name"]: path.parent.name
            for path in root.glob("packages/*/pyproject.toml")
        }
        core = self.metadata.core
        for requirements in (core.dependencies, *core.optional_dependencies.values()):
            for index, requirement in enumerate(map(Requirement, requirements)):
                if requirement.name.startswith("wraft-"):
                    requirement.specifier = SpecifierSet()
                    requirement.url = f"{prefix}packages/{folders[requirement.name]}"
                    requirements[index] = str(requirement)


def _is_temporary(root: Path, scratch: Path) -> bool:
    """Whether pip has downloaded the repository into a folder that it will delete."""
    return any(folder.resolve() in (root, *root.parents) for folder in scratch.glob("pip-*"))


def _git_url(root: Path) -> str:
    """Return the URL of a clone's commit as `pip freeze` writes it, so that pip equates the two."""
    if not (root / ".git").exists():
        raise SystemExit(
            "pip cannot find WRaft's other packages from an archive. Use a git URL, or unpack the"
            " archive and install from its folder: see docs/how_to/install.md."
        )
    origin, commit = (
        subprocess.check_output(["git", *arguments], cwd=root, text=True).strip()
        for arguments in (("config", "remote.origin.url"), ("rev-parse", "HEAD"))
    )
    parts = urlsplit(origin)
    if parts.password or (parts.username and parts.scheme != "ssh"):
        raise SystemExit(
            "The credentials in this URL would be written into WRaft's wheels. Remove them, and"
            " use SSH or a git credential helper: see docs/how_to/install.md."
        )
    return f"git+{origin}@{commit}"
