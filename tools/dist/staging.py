"""Copies a package, and adds what only its published archives need.

Those are the licence, links to the repository, and a description whose links work outside of it.
"""

from __future__ import annotations

import re
import shutil
import subprocess
import tomllib
from pathlib import Path
from typing import Final

from tools.harness.repository import ROOT

_LINK: Final = re.compile(r"(!?)\[([^\]]*)\]\(([^)\s]+)\)")


def repository() -> str:
    """Return the public address of the repository, or "" while it has none."""
    tool = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["tool"]
    return str(tool["dist"]["repository"]).rstrip("/")


def stage(package: Path, into: Path, address: str) -> Path:
    """Copy the committed and new files of a package; return the folder to build from.

    :param address: the public address of the repository, or ""
    """
    staged = into / package.name
    for file in _files(package):
        target = staged / file
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(package / file, target)
    shutil.copy(ROOT / "LICENSE", staged / "LICENSE")
    pyproject = (package / "pyproject.toml").read_text(encoding="utf-8")
    # Published packages require each other by version, not by folder.
    pyproject = re.sub(r"hooks\.custom\.path = .*\n", "", pyproject)
    version = tomllib.loads(pyproject)["project"]["version"]
    if address:
        links = {
            "Source": address,
            "Changelog": f"{address}/blob/v{version}/CHANGELOG.md",
            "Issues": f"{address}/issues",
        }
        lines = "".join(f'{name} = "{url}"\n' for name, url in links.items())
        pyproject += f"\n[project.urls]\n{lines}"
    (staged / "pyproject.toml").write_text(pyproject)
    readme = (package / "README.md").read_text(encoding="utf-8")
    folder = package.relative_to(ROOT).as_posix()
    (staged / "README.md").write_text(description(readme, folder, address, f"v{version}"))
    return staged


def description(readme: str, folder: str, address: str, tag: str) -> str:
    """Point a README's links at the repository, or remove them if it has no address.

    :param folder: where the README is in the repository
    """

    def replace(link: re.Match[str]) -> str:
        image, text, target = link.groups()
        if "://" in target or target.startswith("#"):
            return link[0]
        if not address:
            return text
        parts: list[str] = []
        for part in f"{folder}/{target}".split("/"):
            if part == "..":
                parts.pop()
            elif part != ".":
                parts.append(part)
        kind = "raw" if image else "blob"
        return f"{image}[{text}]({address}/{kind}/{tag}/{'/'.join(parts)})"

    # Code blocks are between the fences.
    parts = re.split(r"(^```.*?^```)", readme, flags=re.MULTILINE | re.DOTALL)
    return "".join(part if part.startswith("```") else _LINK.sub(replace, part) for part in parts)


def _files(package: Path) -> list[str]:
    """List the files that are or would be committed."""
    command = ["git", "-c", "safe.directory=*", "ls-files", "-z", "--cached", "--others"]
    listed = subprocess.run(
        [*command, "--exclude-standard"], cwd=package, check=True, capture_output=True, text=True
    )
    names = [name for name in listed.stdout.split("\0") if name]
    return [name for name in names if (package / name).is_file()]
