"""A private PostgreSQL server for tests and benchmarks, which they can crash."""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Self

_FOUND = shutil.which("initdb") or max(Path("/usr/lib/postgresql").glob("*/bin/initdb"), default="")
PROGRAMS = Path(_FOUND).resolve().parent if _FOUND else None
"""Its bin directory, which Debian does not add to PATH."""
_TIMEOUT = 120.0


class Postgresql:
    """Runs during a `with` block. It listens only on a Unix socket in a private directory.

    :param syncs: whether it syncs its files. Without that it still survives its own crash, and
        recovers much faster
    """

    def __init__(self, *, syncs: bool = False) -> None:
        self._syncs = syncs
        # Not a test's folder: PostgreSQL refuses to run as root, and only root may enter that.
        self._folder = Path(tempfile.mkdtemp(prefix="postgresql-"))
        self._user = "nobody" if os.geteuid() == 0 else None
        self._databases = 0

    def __enter__(self) -> Self:
        if self._user is not None:
            shutil.chown(self._folder, self._user)
        self._run("initdb", "--no-sync", "--no-locale", "-E", "UTF8", "-U", "keeper", "-A", "trust")
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        try:
            self.crash()
        finally:
            shutil.rmtree(self._folder)

    def start(self) -> None:
        """Return when it accepts connections."""
        options = f"-c listen_addresses= -c unix_socket_directories={self._folder}"
        options += f" -c fsync={self._syncs}"
        self._run("pg_ctl", "start", "--wait", "--log", "log", "-o", options)

    def crash(self) -> None:
        """Stop it without a checkpoint, so that the next start runs crash recovery."""
        self._run("pg_ctl", "stop", "--wait", "--mode", "immediate")

    def new_database(self) -> str:
        """Return the address of an empty database."""
        self._databases += 1
        name = f"copies{self._databases}"
        self._run("createdb", "-h", str(self._folder), "-U", "keeper", name)
        return f"postgresql://keeper@/{name}?host={self._folder}"

    def _run(self, program: str, *arguments: str) -> None:
        result = subprocess.run(
            [f"{PROGRAMS}/{program}", *arguments],
            check=False,
            capture_output=True,
            text=True,
            cwd=self._folder,
            env={"PGDATA": str(self._folder / "data")},
            user=self._user,
            timeout=_TIMEOUT,
        )
        if result.returncode:
            raise RuntimeError(f"{program} has failed: {result.stdout}{result.stderr}")
