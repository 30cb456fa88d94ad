"""Packs all wheels into two archives, so that a page need not download and install each of them.

The shell's wheels that have only Python modules go into a zip from which Python imports directly.
The files of all other wheels go into site-packages before Python starts.
"""

from __future__ import annotations

import io
import json
import zipfile
import zlib
from collections.abc import Mapping, Sequence
from pathlib import Path, PurePosixPath
from typing import Final, NamedTuple

from wraft.web.builder.bytecode import Wheels, compiled_wheels
from wraft.web.builder.nodejs import Runtime

MODULES_PLACE: Final = "/lib/site-modules.zip"
"""The path of the zip in the page's file system; `static/python.mjs` puts it there."""

_HOST_ONLY: Final = (
    *("wraft/web/builder/", "wraft/web/development/", "wraft/web/static/", "wraft/web/template/"),
)
"""Files that no page can use."""

_LATE: Final = ("wraft/web/", "wraft/transport/webrtc/")
"""Packages whose modules pages import after the snapshot, because they need JavaScript. Only these
have their bytecode in the page's zip: the snapshot has the other modules already
(`wraft.web.preloaded`)."""

_MODULE: Final = (".py", ".pyc", ".pyi", "/py.typed")


class Archives(NamedTuple):
    """The two archives that pages fetch, and two for making the snapshot."""

    modules: bytes  # the zip of modules
    files: bytes  # the files of site-packages, deflated
    ahead: bytes  # the zip of modules with the bytecode of all
    shared: bytes  # the files of site-packages that are the same for all sites, with bytecode


def pack(runtime: Runtime, shell: Sequence[Path], apps: Sequence[Path]) -> Archives:
    """Compile and pack wheels.

    :param shell: the wheels of the shell and its dependencies
    :param apps: all other wheels
    :raises BuildError: they cannot be compiled
    """
    plain = [wheel for wheel in shell if _is_plain(wheel)]
    major, minor = runtime.target.python.split(".")[:2]
    folder = f"/lib/python{major}.{minor}/site-packages"
    others = [wheel for wheel in shell if wheel not in plain]
    ahead, shared, own = map(
        _contents,
        compiled_wheels(
            runtime,
            Wheels(plain, MODULES_PLACE, "beside"),
            Wheels(others, folder, "pycache"),
            Wheels(apps, folder, "pycache"),
        ),
    )
    modules = {
        name: content
        for name, content in ahead.items()
        if name.startswith(_LATE) or not name.endswith(".pyc")
    }
    linked = [name for name in shared if name.endswith(".so")]
    files = {name: shared[name] for name in shared if not name.endswith(".pyc")} | own
    return Archives(
        modules=_zip(modules),
        files=join_files(files, linked),
        ahead=_zip(ahead),
        shared=join_files(shared, linked),
    )


def _is_plain(wheel: Path) -> bool:
    """Whether the wheel has only modules."""
    with zipfile.ZipFile(wheel) as archive:
        return all(
            name.endswith(_MODULE) or ".dist-info/" in name or name.startswith(_HOST_ONLY)
            for name in archive.namelist()
        )


def _contents(archives: Sequence[Path]) -> dict[str, bytes]:
    """The files of several zips that a page can use."""
    contents = {}
    for path in archives:
        with zipfile.ZipFile(path) as source:
            for name in source.namelist():
                if not name.startswith(_HOST_ONLY) and not name.endswith("/"):
                    contents[name] = source.read(name)
    return contents


def _zip(contents: dict[str, bytes]) -> bytes:
    """A zip that depends on nothing but the contents."""
    zipped = io.BytesIO()
    # Python before 3.14 finds a namespace package only by the entry of its folder.
    folders = {f"{folder}/" for name in contents for folder in PurePosixPath(name).parents[:-1]}
    with zipfile.ZipFile(zipped, "w") as target:
        for folder in sorted(folders):
            target.writestr(zipfile.ZipInfo(folder), b"")
        for name, content in contents.items():
            target.writestr(zipfile.ZipInfo(name), content, zipfile.ZIP_DEFLATED, 9)
    return zipped.getvalue()


def join_files(contents: Mapping[str, bytes], linked: Sequence[str], level: int = 9) -> bytes:
    """A line of JSON and all contents, deflated; `static/python.mjs` reads it."""
    head = {"sizes": {name: len(content) for name, content in contents.items()}, "linked": linked}
    parts = [json.dumps(head).encode(), b"\n", *contents.values()]
    return zlib.compress(b"".join(parts), level)


def split_files(archive: bytes) -> tuple[dict[str, bytes], list[str]]:
    """Return what was given to `join_files`."""
    head, _, data = zlib.decompress(archive).partition(b"\n")
    described = json.loads(head)
    source = io.BytesIO(data)
    return {name: source.read(size) for name, size in described["sizes"].items()}, described[
        "linked"
    ]
