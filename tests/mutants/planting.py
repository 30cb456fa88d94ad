"""Plants a bug in a scratch copy of the repository, and runs tests there.

The bug is in the files, so it also reaches the processes and pages that a test starts.
"""

import os
import re
import shutil
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from typing import NamedTuple

from filelock import FileLock

from tools.harness.processes import kill_tree
from tools.harness.repository import ROOT

_SITE_CACHE = "build/wraft-web"


VOTES = ("vote stability", "election safety", "quorums")
"""The invariants that a wrong vote breaks."""
COMMITTED = ("leader completeness", "state machine safety", "quorums", "exactly once", "running")
"""The invariants that the loss of a committed entry breaks."""
SCRIPTS = "test_a_script_has_the_expected_results"


class Simulation(NamedTuple):
    """Random histories of the core, one of which must break one of the `invariants`."""

    invariants: tuple[str, ...]
    profile: str | None = None
    first_seed: int = 0


class Mutant(NamedTuple):
    """A bug that breaks a guarantee: it replaces `right` with `wrong` in one file."""

    name: str
    test: str | Simulation
    """What must fail: a simulation, or a test function whose name is unique under `tests`."""
    file: str
    """Relative to the package `wraft`, such as `core/_keeper.py`, or to an app's `src`."""
    right: str
    wrong: str

    def path(self, root: Path = ROOT) -> Path:
        sources = (*root.glob("packages/*/src/wraft"), *root.glob("apps/*/src"))
        (found,) = (path for source in sources if (path := source / self.file).exists())
        return found

    def source(self) -> str:
        """Return the file with the bug in it."""
        text = self.path().read_text("utf-8")
        assert text.count(self.right) == 1, f"{self.right!r} must occur once in {self.file}"
        return text.replace(self.right, self.wrong)


@cache
def node_ids() -> dict[str, list[str]]:
    """The node ids of all test functions, by function name."""
    found = defaultdict(list)
    for file in ROOT.glob("tests/**/test_*.py"):
        for name in re.findall(
            r"^(?:async )?def (test_\w+)", file.read_text("utf-8"), re.MULTILINE
        ):
            found[name].append(f"{file.relative_to(ROOT).as_posix()}::{name}")
    return dict(found)


class Checkout:
    """A copy of the repository that shares its installed packages."""

    def __init__(self, root: Path) -> None:
        self.root = root
        installed = (".venv", "node_modules")
        ignore = shutil.ignore_patterns(".git", "build", *installed)
        shutil.copytree(ROOT, root, ignore=ignore, dirs_exist_ok=True)
        (root / "build").mkdir()
        # The site builder's cache is keyed by content, so only a mutated package is built again.
        if (ROOT / _SITE_CACHE).is_dir():
            with FileLock(ROOT / _SITE_CACHE / "lock"):
                shutil.copytree(ROOT / _SITE_CACHE, root / _SITE_CACHE)
        for name in installed:
            (root / name).symlink_to(ROOT / name)

    @contextmanager
    def planted(self, mutant: Mutant) -> Iterator[None]:
        path = mutant.path(self.root)
        try:
            _rewrite(path, mutant.source())
            yield
        finally:
            _rewrite(path, mutant.path().read_text())

    def pytest(self, *arguments: str) -> tuple[int, str]:
        """Run pytest in the copy. Return its exit code and output."""
        # The fixtures may have to build a site, for which the caller's timeout allows.
        options = ("--quiet", "--tb=short", "-o", "timeout_func_only=true")
        return self._run("pytest", *options, *arguments)

    def search(self, simulation: Simulation) -> str:
        """Run a simulation in the copy, and return what failed. See `core/search.py`."""
        profile = [simulation.profile] if simulation.profile else []
        _, output = self._run("tests.mutants.core.search", str(simulation.first_seed), *profile)
        return output.splitlines()[-1]

    def _run(self, module: str, *arguments: str) -> tuple[int, str]:
        sources = [*self.root.glob("packages/*/src"), *self.root.glob("apps/*/src")]
        inherited = {key: value for key, value in os.environ.items() if "PYTEST" not in key}
        process = subprocess.Popen(
            [sys.executable, "-m", module, *arguments],
            cwd=self.root,
            env={**inherited, "PYTHONPATH": os.pathsep.join(map(str, sources))},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        )
        try:
            output, _ = process.communicate()
        finally:
            kill_tree(process)
        return process.returncode, output


def _rewrite(path: Path, text: str) -> None:
    """Python reuses cached bytecode if a file has the same size and the same second."""
    modified = path.stat().st_mtime + 1
    path.write_text(text)
    os.utime(path, (modified, modified))
