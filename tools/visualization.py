"""Builds the visualization, a standalone page: `python -m tools.visualization build/visualization`.

It runs no cluster member, so it needs neither wraft-web's shell nor an introducer. But it
starts Python as all pages do, from the same files.
"""

import argparse
import gzip
import hashlib
import json
import sys
from base64 import b64encode
from collections.abc import Iterable, Iterator
from importlib import resources
from pathlib import Path

from visualization.address import read_address
from visualization.controls import Controls
from visualization.drawing.panels import layout
from wraft.web._tools.builder import BuildError, Say
from wraft.web._tools.builder.archives import Program
from wraft.web._tools.builder.inspection import to_html
from wraft.web._tools.builder.pages import static_part
from wraft.web._tools.builder.project import sources
from wraft.web._tools.builder.pyodide import open_pyodide
from wraft.web._tools.builder.site import app_program, write_python
from wraft.web._tools.builder.site_folder import SiteFolder
from wraft.web._tools.builder.wheels import LOCK, Wheelhouse
from wraft.web.html import nodes

ROOT = Path(__file__).resolve().parent.parent
STATIC = resources.files("visualization") / "static"
TYPES = {".mjs": "text/javascript", ".wasm": "application/wasm"}
BACK = '<a class="back" href="../index.html">← WRaft</a>'
"""The link to the demo or the documentation, if the page is a part of one."""


def build(folder: Path, say: Say, root: Path = ROOT) -> None:
    """Write the page into `folder`. Any web server can serve it, and browsers open it from disk.

    :raises BuildError: it cannot be built
    """
    cache = root / "build" / "wraft-web"
    with open_pyodide(cache, say) as pyodide:
        house = Wheelhouse(pyodide, sources(root))
        wheels = house.collect({root / "apps/visualization" / LOCK: ["wraft-visualization"]})
        out = SiteFolder(folder.resolve())
        # Keep the sources in all wheels, because the page shows the core's code.
        app = app_program(house, "wraft-visualization", wheels)
        (config,) = write_python(out, pyodide, Program([], []), [app])
    static = write_static(out, pyodide.npm_package("preact"))
    python = {"script": f"{static}python.mjs", **config}
    modules = [f"{static}{name}.mjs" for name in ("python", "view", "preact")]
    files = [*modules, f"{config['pyodide']}pyodide.mjs", *config["sizes"]]
    html = page(
        static=static,
        back=BACK if (folder.resolve().parent / "index.html").is_file() else "",
        preloads="\n".join(map(preload, files)),
        python=json.dumps(python),
        scripts=" ".join(write_scripts(out, [f"{static}start.mjs", *files])),
    )
    out.write("index.html", html)
    out.finish()


def preload(url: str) -> str:
    """Let the browser fetch a file before a script needs it."""
    if url.endswith(".mjs") and not url.endswith(".asm.mjs"):  # `python.mjs` fetches that
        return f'<link rel="modulepreload" href="{url}">'
    return f'<link rel="preload" href="{url}" as="fetch" crossorigin>'


def write_static(out: SiteFolder, preact: Path) -> str:
    """Write the styles and scripts; return their folder."""
    own = ("from_disk.js", "start.mjs", "visualization.css")
    parts = {name: (STATIC / name).read_bytes() for name in own}
    parts |= {name: static_part(name) for name in ("python.mjs", "view.mjs")}
    parts["preact.mjs"] = (preact / "dist/preact.mjs").read_bytes()
    parts["preact.LICENSE"] = (preact / "LICENSE").read_bytes()
    folder = f"static/{hashlib.sha256(b''.join(parts.values())).hexdigest()[:12]}/"
    for name, content in parts.items():
        out.write(folder + name, content)
    return folder


def write_scripts(out: SiteFolder, files: Iterable[str]) -> Iterator[str]:
    """Write each file once more as a script, for pages that are opened from disk.

    See `from_disk.js`. Yields the names of the scripts.
    """
    for file in files:
        compressed = b64encode(gzip.compress((out.folder / file).read_bytes(), 6, mtime=0)).decode()
        arguments = (file, TYPES.get(Path(file).suffix, "application/octet-stream"), compressed)
        name = f"disk/{Path(file).name}.js"
        out.write(name, f"addFile({', '.join(map(json.dumps, arguments))});\n", compressed=False)
        yield name


def page(**values: str) -> str:
    """Return the HTML. It includes the first frame, because Python takes a while to start."""
    view = layout(Controls(read_address(""), print, autoplay=False))
    picture = to_html(nodes([view()])).replace("<button ", "<button disabled ")
    values["view"] = picture.replace(">Continue<", ">Starting Python …<")
    html = (STATIC / "page.html").read_text(encoding="utf-8")
    for name, value in values.items():
        html = html.replace(f"{{{{{name}}}}}", value)
    return html


def main() -> int:
    """Build the page into the folder that the command line names."""
    parser = argparse.ArgumentParser(description=build.__doc__)
    parser.add_argument("folder", type=Path)
    try:
        build(parser.parse_args().folder, lambda line: print(f"visualization: {line}"))
    except BuildError as error:
        print(f"visualization: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
