"""Does what a page tells its reader, in the order of its code blocks.

| the page has | the reader, and this module |
|---|---|
| "Save this as `NAME`" before a block | writes the block to that file, in the shell's folder |
| a block `sh` | runs it in the same shell as the earlier ones; it must succeed |
| a block `text` after it | sees this output; `...` stands for any text |
| a block `py` | is not followed: it is an excerpt, not a program |
| a block without a language | is not followed: it installs what a test already has |
"""

from __future__ import annotations

import os
import re
import signal
import subprocess
import sys
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from types import ModuleType
from typing import Any, NamedTuple

import pytest

from tests.headless.processes import TIMEOUT
from tools.harness.repository import ROOT

BLOCK = re.compile(
    r"(?P<before>[^\n]*)\n\n?```(?P<language>\w*)\n(?P<code>.*?)^```$", re.MULTILINE | re.DOTALL
)
SAVE = re.compile(r"[Ss]ave this as `([\w./-]+)`")


class Block(NamedTuple):
    """A fenced block, with the line of text before it."""

    before: str
    language: str
    code: str


def blocks_of(page: str) -> list[Block]:
    """The fenced blocks of a page."""
    return [Block(*match.group("before", "language", "code")) for match in BLOCK.finditer(page)]


class Shell:
    """A shell that runs one script after the other. Programs may keep running in the background."""

    def __init__(self, directory: Path, output: Path) -> None:
        environment = {name: text for name, text in os.environ.items() if "RAFT_NODE" not in name}
        environment["PATH"] = f"{Path(sys.executable).parent}{os.pathsep}{environment['PATH']}"
        self._output = output
        self._scripts = 0
        with output.open("w") as file:
            self._process = subprocess.Popen(
                ["bash", "--noprofile", "--norc"],
                cwd=directory,
                env=environment,
                stdin=subprocess.PIPE,
                stdout=file,
                stderr=file,
                text=True,
                start_new_session=True,
            )

    def run(self, script: str) -> str:
        """Run a script and return its output. Fails if its last command does."""
        self._scripts += 1
        mark = f"-- end of script {self._scripts}: "
        before = len(self._output.read_text())
        assert self._process.stdin is not None
        # Before a prompt, a shell reports the programs that have ended, and forgets them.
        self._process.stdin.write(f"jobs > /dev/null\n{script}\necho '{mark}'$?\n")
        self._process.stdin.flush()
        seen, end = None, 0.0
        while mark not in (output := self._output.read_text()[before:]):
            if output != seen:  # A build may take long, but it reports its progress.
                seen, end = output, time.monotonic() + 2 * TIMEOUT
            assert self._process.poll() is None, f"the shell has ended: {output}"
            assert time.monotonic() < end, f"no end of\n{script}\n{output}"
            time.sleep(0.02)
        output, _, code = output.partition(mark)
        assert code.startswith("0"), f"{script}\n{output}"  # Background output may follow.
        return output

    def close(self) -> None:
        """End the shell and all that it has started."""
        os.killpg(self._process.pid, signal.SIGKILL)
        self._process.communicate()


@contextmanager
def shell(directory: Path) -> Iterator[Shell]:
    """Open a shell in a new folder."""
    (directory / "work").mkdir()
    opened = Shell(directory / "work", directory / "output")
    try:
        yield opened
    finally:
        opened.close()


def matches(expected: str, output: str) -> bool:
    """Whether an output contains the expected one. How many spaces there are does not count."""

    def tidy(text: str) -> str:
        return "\n".join(" ".join(line.split()) for line in text.strip().splitlines())

    parts = [re.escape(part) for part in tidy(expected).split("...")]
    return re.search(".*".join(parts), tidy(output), re.DOTALL) is not None


def follow(text: str, directory: Path, replace: Mapping[str, str] | None = None) -> None:
    """Follow the text of a page in a new folder.

    :param replace: texts of the page that are others here, such as ports
    """
    for old, new in (replace or {}).items():
        assert old in text, f"the page has no {old!r}"
        text = text.replace(old, new)
    output = ""
    with shell(directory) as terminal:
        for block in blocks_of(text):
            saved = SAVE.search(block.before)
            if saved:
                Path(terminal.run("pwd").splitlines()[-1], saved[1]).write_text(block.code)
            elif block.language == "sh":
                output = terminal.run(block.code)
            elif block.language == "text":
                assert matches(block.code, output), f"expected:\n{block.code}\ngot:\n{output}"
            elif block.language != "py":
                assert not block.language, f"nobody knows what to do with: {block.code}"


def run_block(page: str, text: str, name: str, monkeypatch: pytest.MonkeyPatch) -> Any:
    """Run the first code of a page that has this text, as a module."""
    blocks = blocks_of((ROOT / "docs" / page).read_text())
    module = ModuleType(name)
    monkeypatch.setitem(sys.modules, name, module)
    exec(next(block.code for block in blocks if text in block.code), vars(module))
    return module
