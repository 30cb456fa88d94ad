"""The files of `deploy/`, changed as their comments tell users to."""

from __future__ import annotations

import re
import sys
from collections.abc import Mapping
from pathlib import Path

from tools.harness.repository import ROOT

DEPLOY = ROOT / "deploy"
PROGRAMS = Path(sys.executable).parent


def adapted(file: str, changes: Mapping[str, str]) -> str:
    """Return a file of `deploy/` in which each of these texts is replaced."""
    text = (DEPLOY / file).read_text(encoding="utf-8")
    for old, new in changes.items():
        assert old in text, f"deploy/{file} has no {old!r}"
        text = text.replace(old, new)
    return text


def command_of(unit: str, changes: dict[str, str]) -> str:
    """Return the command line of a unit, for a shell."""
    text = adapted(f"systemd/{unit}.service", {"/opt/wraft/bin": str(PROGRAMS), **changes})
    (line,) = re.findall(r"^ExecStart=(.*)$", text, re.MULTILINE)
    return f"exec {line}"
