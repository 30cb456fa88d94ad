"""Builds a site: collects the wheels, and writes Python, the shell, the apps and their pages."""

from __future__ import annotations

import hashlib
import time
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Final, NamedTuple

import msgspec

from wraft.transport.webrtc.signalling import is_broker_address
from wraft.web.builder import BuildError, Say
from wraft.web.builder.archives import compiled_stdlib, make_snapshot, pack
from wraft.web.builder.licences import licences_text, npm_package_of, npm_part, wheel_part
from wraft.web.builder.pages import (
    PARTS,
    app_manifest,
    app_page,
    check_page,
    front_page,
    service_worker,
    static_part,
)
from wraft.web.builder.project import App, default_cache, find_app, find_root, read_app, sources
from wraft.web.builder.pyodide import Pyodide, npm_package, open_pyodide
from wraft.web.builder.site_folder import SiteFolder
from wraft.web.builder.stored import check_stored, record_stored
from wraft.web.builder.wheels import LOCK, Wheelhouse
from wraft.web.page.settings import site_json

_PYODIDE_FILES: Final = ("pyodide.asm.wasm", "pyodide.mjs", "pyodide.asm.mjs")
_QR_FILES: Final = ("decode.js", "index.js")
"""What reads QR codes where the browser cannot. `scan_code.mjs` loads it when it is needed."""

_SIZES: Final = (
    ("Python for browsers (Pyodide)", lambda name: name.startswith("pyodide/")),
    ("its standard library, after the page has opened", lambda name: "_stdlib" in name),
    ("Python's memory, from which pages start quickly", lambda name: name.endswith(".snapshot")),
    ("wraft-web, and what it needs", lambda name: name.endswith("/modules.zip")),
    ("your code, and other packages", lambda name: name.endswith("/packages.bin")),
    ("pages, styles, scripts and pictures", lambda _name: True),
)
"""What a part has, and whether a file belongs to it. The first part that fits gets the file."""


class Options(msgspec.Struct, frozen=True, kw_only=True):
    """What to build. `wraft.web.cli` describes the options."""

    apps: tuple[str, ...]
    out: Path
    root: Path | None = None
    cache: Path | None = None
    wheels: tuple[Path, ...] = ()
    introducer: str | tuple[str, ...] = "/v1"
    hosts: tuple[str, ...] = ()
    target_size: int = 3
    token_url: str = ""
    keepers: tuple[str, ...] = ()
    always_keep: bool = False
    is_release: bool = False
    """People may store data with it, so it must read what earlier releases have stored."""


class PythonFiles(NamedTuple):
    """The files that pages need to start Python."""

    places: dict[str, str]  # by the names that `static/python.mjs` uses
    sizes: dict[str, int]  # of those that a page fetches at once, by place


def build(options: Options, say: Say) -> list[str]:
    """Build the site.

    :returns: a line for each part of the site, with its size
    :raises BuildError: the site cannot be built
    """
    start = time.monotonic()
    if not options.apps:
        raise BuildError("No app was given: wraft web build APP --out DIR")
    site = _site_json(options)
    folders = [find_app(app, options.root or find_root(Path.cwd())) for app in options.apps]
    root = options.root or find_root(folders[0])
    apps = [read_app(folder) for folder in folders]
    names = [app.name for app in apps]
    if len(set(names)) != len(names):
        raise BuildError(f"Two apps have the same name: {', '.join(sorted(names))}")
    stored = [(app, check_stored(app, say)) for app in apps if options.is_release]
    cache = (options.cache or default_cache(root)).resolve()
    with open_pyodide(root, cache, say) as pyodide:
        out = SiteFolder(options.out.resolve())
        projects = {**sources(root), **{app.distribution: app.folder for app in apps}}
        house = Wheelhouse(pyodide, projects, _given_wheels(options.wheels))
        wheels = house.collect({app.folder / LOCK: [app.distribution, "wraft-web"] for app in apps})
        say(f"Pyodide {pyodide.version} (Python {pyodide.python}), {len(wheels)} wheels")
        python = write_python(out, pyodide, house.select(["wraft-web"], wheels), wheels)
        client = npm_package("mqtt", root, cache, say) / "dist/mqtt.esm.js"
        script = client.read_bytes()
        mqtt = f"packages/{_digest(script)}/mqtt.mjs"
        if _uses_broker(options):
            out.write(mqtt, script)
        qr_reader = npm_package("qr", root, cache, say)
        preact = npm_package("preact", root, cache, say)
        static = _write_static(out, qr_reader, preact)
        _write_pages(out, apps, pyodide.abi, python, mqtt=mqtt, static=static)
        visited = [*out.versioned_files(), "index.html"]
        # Pages do not keep what is written after them. But `site.json` may name a broker later.
        out.write(mqtt, script)
        npm_files = [pyodide.folder, client, qr_reader, preact]
        out.write("licences.txt", _licences(npm_files, wheels, apps))
        out.write("site.json", site)
        out.finish()
    for app, examples in stored:
        if examples is not None:
            record_stored(app, examples, say)
    seconds = time.monotonic() - start
    changed = f"{out.changed} files changed" if out.changed else "nothing changed"
    say(f"the site is in {options.out}: {', '.join(names)} ({changed}, {seconds:.1f} s)")
    return size_report(out.folder, visited)


def _uses_broker(options: Options) -> bool:
    given = options.introducer
    return any(is_broker_address(one) for one in ([given] if isinstance(given, str) else given))


def _site_json(options: Options) -> str:
    try:
        return site_json(
            *(options.introducer, options.hosts, options.target_size, options.token_url),
            keepers=options.keepers,
            always_keep=options.always_keep,
        )
    except ValueError as error:
        name, colon, problem = str(error).partition(":")
        raise BuildError(f"--{name.replace('_', '-')}{colon}{problem}") from None


def write_python(
    out: SiteFolder,
    pyodide: Pyodide,
    shell: Sequence[Path],
    wheels: Sequence[Path],
    preloaded: str = "wraft.web.preloaded",
) -> PythonFiles:
    """Write Pyodide, the standard library, the snapshot and all wheels.

    :param shell: the wheels that the snapshot needs
    :param wheels: all wheels
    :param preloaded: the module that the snapshot has imported
    """
    version = pyodide.version
    places = {"pyodide": f"pyodide/{version}/"}
    sizes: dict[str, int] = {}
    for file in _PYODIDE_FILES:
        name = places["pyodide"] + file
        compressed = pyodide.cache / f"compressed-{version}" / f"{file}.gz"
        sizes[name] = out.copy(name, pyodide.folder / file, compressed)
    # The compiled library is not beside Pyodide's own files, which have the version in their path:
    # the snapshot fits only this one. Pages fetch it later, so it is not in `sizes`.
    stdlib = compiled_stdlib(pyodide)
    places["library"] = f"packages/{_digest(stdlib.read_bytes())}/{stdlib.name}"
    out.copy(places["library"], stdlib)
    packed = pack(pyodide, shell, [wheel for wheel in wheels if wheel not in shell])
    snapshot = make_snapshot(pyodide, stdlib, packed, preloaded)
    places["snapshot"] = f"packages/{_digest(snapshot.read_bytes())}/{snapshot.name}"
    sizes[places["snapshot"]] = out.copy(places["snapshot"], snapshot)
    for kind, file, content in (
        ("modules", "modules.zip", packed.modules),
        ("files", "packages.bin", packed.files),
    ):
        places[kind] = f"packages/{_digest(content)}/{file}"
        out.write(places[kind], content)
        sizes[places[kind]] = len(content)
    return PythonFiles(places, sizes)


def _write_pages(
    out: SiteFolder, apps: Sequence[App], abi: str, python: PythonFiles, *, mqtt: str, static: str
) -> None:
    # In the order in which the page needs them, then in which it takes longest to use them.
    names = ("keep_site.mjs", "python.mjs", "view.mjs", "preact.mjs")
    modules = (f"{static}{name}" for name in names)
    preloads = [f"../{name}" for name in (*modules, *python.sizes)]
    beside = f"../{static.removeprefix('static/')}"
    pages: dict[str, str] = {}
    imports = {"mqtt": f"../{mqtt}"}
    for app in apps:
        config = {
            "name": app.name,
            "entry": app.entry,
            "title": app.title,
            "noun": app.noun,
            "state": app.state,
            "durability": app.durability,
            "may_keep": app.may_keep,
            "abi": abi,
            **{name: f"../{place}" for name, place in python.places.items()},
            "sizes": [[f"../{name}", size] for name, size in python.sizes.items()],
        }
        manifest = _write_versioned(out, f"{app.name}.json", app_manifest(app, beside).encode())
        pages[f"{app.name}/"] = app_page(
            app,
            f"../{static}",
            config,
            imports=imports,
            manifest=f"../{manifest}",
            styles=[f"../{_write_file(out, app, style)}" for style in app.styles],
            scripts=[f"../{_write_file(out, app, script)}" for script in app.scripts],
            preloads=preloads,
        )
    pages["check/"] = check_page(f"../{static}", imports)
    pictures = {app.name: _write_file(out, app, app.picture) for app in apps if app.picture}
    pages[""] = front_page(apps, static, pictures)
    _write_versions(out, pages)


def _write_versions(out: SiteFolder, pages: Mapping[str, str]) -> None:
    """Write the pages, with the version of the site in them, and the service worker.

    :param pages: the HTML by URL
    """
    version = _digest(*(page.encode() for page in pages.values()))
    pages = {path: page.replace("{{version}}", version) for path, page in pages.items()}
    for path, page in pages.items():
        out.write(f"{path}index.html", page)
    out.write("sw.js", service_worker(version, pages, out.versioned_files()))


def _write_static(out: SiteFolder, qr_reader: Path, preact: Path) -> str:
    """Write the files that all pages share; return their folder.

    :param qr_reader: the npm package, as is `preact`
    """
    parts = {name: static_part(name) for name in PARTS}
    parts |= {f"qr/{name}": (qr_reader / name).read_bytes() for name in _QR_FILES}
    parts["preact.mjs"] = (preact / "dist/preact.mjs").read_bytes()
    folder = f"static/{_digest(*parts.values())}/"
    for name, content in parts.items():
        out.write(folder + name, content)
    return folder


def _write_file(out: SiteFolder, app: App, file: Path) -> str:
    """Write a style, script or picture of an app; return its path."""
    return _write_versioned(out, f"{app.name}-{file.name}", file.read_bytes())


def _write_versioned(out: SiteFolder, name: str, content: bytes) -> str:
    """Write a file into a folder that is named by its content; return its path."""
    path = f"static/{_digest(content)}/{name}"
    out.write(path, content)
    return path


def _licences(npm_files: Sequence[Path], wheels: Sequence[Path], apps: Sequence[App]) -> str:
    """Return the licences of everything that the site has.

    :param npm_files: a file or folder in each npm package that all pages use
    """
    files = [*npm_files, *(file for app in apps for file in (*app.styles, *app.scripts))]
    packages = dict.fromkeys(npm_package_of(file / "package.json") for file in files)
    npm = [npm_part(one) for one in packages if one is not None]
    return licences_text([*npm, *(wheel_part(wheel) for wheel in wheels)])


def _given_wheels(given: Sequence[Path]) -> list[Path]:
    found: list[Path] = []
    for path in given:
        if path.is_dir():
            found += sorted(path.glob("*.whl"))
        elif path.suffix == ".whl" and path.is_file():
            found.append(path)
        else:
            raise BuildError(f"--wheels {path}: neither a wheel nor a folder of wheels")
    return found


def size_report(folder: Path, names: Iterable[str]) -> list[str]:
    """Return a line for each part of a site, and one for the sum.

    :param names: the files of the site that pages use
    """
    sizes = dict.fromkeys((title for title, _ in _SIZES), 0)
    for name in names:
        title = next(title for title, fits in _SIZES if fits(name))
        sizes[title] += _transferred(folder / name)
    lines = [f"{size / 1e6:6.1f} MB  {title}" for title, size in sizes.items()]
    return [*lines, f"{sum(sizes.values()) / 1e6:6.1f} MB  in all, compressed; later visits: none"]


def _transferred(file: Path) -> int:
    """The size of the compressed copy, if there is one."""
    compressed = file.with_name(f"{file.name}.gz")
    return (compressed if compressed.is_file() else file).stat().st_size


def _digest(*contents: bytes) -> str:
    digest = hashlib.sha256()
    for content in contents:
        digest.update(content)
    return digest.hexdigest()[:12]
