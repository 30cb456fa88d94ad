"""A build hook that makes `pip install ./packages/NAME` take our other packages from here.

Otherwise pip would search an index for them, where someone else may own the names. uv needs no
help, because it reads the workspace. `make dist` builds without this hook.
"""

import os
import tomllib
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from packaging.requirements import Requirement
from packaging.specifiers import SpecifierSet


class Siblings(BuildHookInterface[Any]):
    """Replaces the version in each requirement of a sibling package with its folder."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:  # noqa: ARG002
        if "PIP_BUILD_TRACKER" not in os.environ:  # This is how hatchling itself detects pip.
            return
        folders = {
            tomllib.loads(path.read_text(encoding="utf-8"))["project"]["name"]: path.parent
            for path in Path(self.root).parent.glob("*/pyproject.toml")
        }
        core = self.metadata.core
        for requirements in (core.dependencies, *core.optional_dependencies.values()):
            for index, requirement in enumerate(map(Requirement, requirements)):
                if requirement.name.startswith("wraft-"):
                    requirement.specifier = SpecifierSet()
                    requirement.url = folders[requirement.name].as_uri()
                    requirements[index] = str(requirement)
