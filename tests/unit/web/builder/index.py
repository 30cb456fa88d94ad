"""A package index on this machine, with made-up wheels."""

from __future__ import annotations

import hashlib
import threading
import zipfile
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any


def make_wheel(folder: Path, name: str, version: str, *requires: str, code: str = "") -> Path:
    """Write a wheel with one module. It has the extra `more`."""
    module = name.replace("-", "_")
    info = f"{module}-{version}.dist-info"
    fields = ["Metadata-Version: 2.1", f"Name: {name}", f"Version: {version}"]
    fields += [
        "Provides-Extra: more",
        *(f"Requires-Dist: {requirement}" for requirement in requires),
    ]
    files = {
        f"{module}.py": code,
        f"{info}/METADATA": "\n".join(fields),
        f"{info}/WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
    }
    files[f"{info}/RECORD"] = "".join(f"{file},,\n" for file in (*files, f"{info}/RECORD"))
    folder.mkdir(parents=True, exist_ok=True)
    path = folder / f"{module}-{version}-py3-none-any.whl"
    with zipfile.ZipFile(path, "w") as archive:
        for file, text in files.items():
            archive.writestr(file, text)
    return path


class Index:
    """A folder of wheels for each name, which `serve_index` serves."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.url = ""
        self.asked: list[str] = []
        """The name in each request."""

    def add(self, name: str, version: str, *requires: str, code: str = "") -> None:
        make_wheel(self.folder / name, name, version, *requires, code=code)
        links = []
        for wheel in (self.folder / name).glob("*.whl"):
            digest = hashlib.sha256(wheel.read_bytes()).hexdigest()
            links.append(f'<a href="{wheel.name}#sha256={digest}">{wheel.name}</a>')
        (self.folder / name / "index.html").write_text("\n".join(links))


@contextmanager
def serve_index(folder: Path) -> Iterator[Index]:
    index = Index(folder)

    class Handler(SimpleHTTPRequestHandler):
        def send_head(self) -> Any:
            index.asked.append(self.path.split("/")[1])
            del self.headers["If-Modified-Since"]  # tests change files within a second
            return super().send_head()

        def end_headers(self) -> None:
            self.send_header("Cache-Control", "no-store")
            super().end_headers()

        def log_message(self, *_: Any, **__: Any) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), partial(Handler, directory=str(folder))) as server:
        index.url = f"http://127.0.0.1:{server.server_port}/"
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield index
        finally:
            server.shutdown()
