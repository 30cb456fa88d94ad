"""Writes what a web server serves: a site with Python and apps."""

from __future__ import annotations

import gzip
import time
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Final, NamedTuple

import msgspec
from msgspec.structs import replace
from packaging.utils import canonicalize_name as canonical
from packaging.utils import parse_wheel_filename

from wraft.transport.common import Kind
from wraft.transport.common.introducer_addresses import is_broker_address
from wraft.web._i18n.language import Language
from wraft.web._shell.page.settings import site_json
from wraft.web._tools.builder import BuildError, Say, concurrently
from wraft.web._tools.builder.archives import (
    Program,
    brotli,
    digest,
    gzipped,
    imports_of,
    make_snapshot,
    pack,
    snapshot_name,
)
from wraft.web._tools.builder.history import RECORD, check_history, record_of
from wraft.web._tools.builder.inspection import empty_view, release_app
from wraft.web._tools.builder.languages import languages_of
from wraft.web._tools.builder.licences import licences_text
from wraft.web._tools.builder.pages import (
    DEMO_APPS,
    DEMO_PARTS,
    PARTS,
    Translation,
    app_page,
    check_page,
    demo_page,
    front_page,
    service_worker,
    static_part,
)
from wraft.web._tools.builder.project import (
    App,
    default_cache,
    find_app,
    find_root,
    read_app,
    sources,
)
from wraft.web._tools.builder.pyodide import Pyodide, open_pyodide
from wraft.web._tools.builder.site_folder import SiteFolder
from wraft.web._tools.builder.views import build_view, view_files
from wraft.web._tools.builder.wheels import LOCK, Wheelhouse
from wraft.web._tools.builder.wording import site_languages

_PRELOADED: Final = "wraft.web._shell.preloaded"
_MQTT: Final = "wraft.transport.webrtc._browser.mqtt"
_SHELL_IMPORTS: Final = (
    f"import {_PRELOADED}, wraft.web._shell.hosts.app_host",
    # Functions import these.
    f"import {_MQTT}",
    "from wraft.web._shell.ui.qr_code import load_encoder; load_encoder()",
    # anyio imports each of its parts at the first use.
    "import anyio.abc\nfor name in dir(anyio.abc): getattr(anyio.abc, name)",
    "import anyio\nfor name in dir(anyio): name.startswith('to_') or getattr(anyio, name)",
)


class Options(msgspec.Struct, frozen=True, kw_only=True):
    """What to build. `wraft.web._tools.cli` describes the options."""

    apps: tuple[str, ...]
    out: Path
    wheels: tuple[Path, ...] = ()
    introducer: str | tuple[str, ...] = "./v1"
    hosts: tuple[str, ...] = ()
    token_url: str = ""
    keepers: tuple[str, ...] = ()
    is_release: bool = False
    """Whether people may store data with this build, so that a changed State needs a release."""
    is_local: bool = False
    """Optimize for a fast network: include the memory snapshot, and skip brotli and empty views."""
    no_brotli: bool = False
    is_demo: bool = False
    view_server: str = ""
    """The origin of a development server from which pages load `App.view_source`."""


class _View(NamedTuple):
    """What a page needs to draw its app, apart from Python."""

    empty: str = ""  # the HTML of an empty state
    files: Mapping[str, bytes] = {}  # a JavaScript module and its folder, by path in the site
    url: str = ""  # of that module
    origins: tuple[str, ...] = ()  # other than the page's


def _translate(app: App, options: Options, say: Say) -> list[Translation]:
    """Return the app in each of its languages; nothing if it declares none."""

    def translate(language: Language) -> Translation:
        is_drawn = app.view is None and not options.is_local
        view = empty_view(app, say, language) if is_drawn else ""
        if not (language.shell.messages or language.app.messages or language.typed):
            return Translation(language, empty_view=view)
        content = msgspec.json.encode(language)
        # By its name, the service worker recognizes the catalogue of a language in each version.
        path = f"packages/{digest(content)}/{app.name}.{language.tag}.json"
        return Translation(language, path, content, view)

    return list(map(translate, languages_of(app, say)))


def _make_view(app: App, translations: Sequence[Translation], options: Options, say: Say) -> _View:
    if app.view is None and translations:
        return _View(translations[0].empty_view)
    if app.view is None:
        return _View("" if options.is_local else empty_view(app, say))
    if app.view_source is not None and (server := options.view_server):
        source = app.view_source.relative_to(app.folder).as_posix()
        return _View(url=f"{server}/{source}", origins=(server,))
    if app.view_source is not None:
        build_view(app, say)
    files = view_files(app)
    folder = f"static/{digest(*map(str.encode, files), *files.values())}/"
    return _View("", {folder + name: files[name] for name in files}, f"../{folder}{app.view.name}")


def build(options: Options, say: Say) -> int:
    """Build the site.

    :returns: the bytes that a first visit downloads
    :raises BuildError: the site cannot be built
    """
    start = time.monotonic()
    if not options.apps:
        raise BuildError("No app was given: wraft web build APP --out DIR")
    site = _site_json(options)
    folders = [find_app(app, find_root(Path.cwd())) for app in options.apps]
    root = find_root(folders[0], Path.cwd())
    apps = [read_app(folder) for folder in folders]
    names = [app.name for app in apps]
    _check_names(names, is_demo=options.is_demo)
    if options.is_release:
        for app in apps:
            check_history(app, options.out, say)
        concurrently(lambda app: release_app(app, say, "check"), apps)
    translations = {app.name: _translate(app, options, say) for app in apps}
    views = {app.name: _make_view(app, translations[app.name], options, say) for app in apps}
    cache = default_cache(root).resolve()
    with open_pyodide(cache, say) as pyodide:
        out = SiteFolder(options.out.resolve())
        projects = {**sources(root), **{app.distribution: app.folder for app in apps}}
        house = Wheelhouse(pyodide, projects, _given_wheels(options.wheels))
        wheels = house.collect({app.folder / LOCK: [app.distribution, "wraft-web"] for app in apps})
        say(f"Pyodide {pyodide.version} (Python {pyodide.python}), {len(wheels)} wheels")
        if options.is_release:
            for app in apps:
                house.check_releases(app.distribution, app.folder / "src", wheels)
                out.write(f"{app.name}/{RECORD}", record_of(app))
        shell = Program(house.select(["wraft-web"], wheels), _SHELL_IMPORTS)
        programs = [
            app_program(house, app.distribution, wheels, shell.wheels)._replace(
                entry=app.entry.partition(":")[0]
            )
            for app in apps
        ]
        configs = write_python(
            out,
            pyodide,
            shell,
            programs,
            _PRELOADED,
            has_snapshot=options.is_local,
            has_brotli=not (options.is_local or options.no_brotli),
        )
        client = pyodide.npm_package("mqtt") / "dist/mqtt.esm.js"
        script = client.read_bytes()
        mqtt = f"packages/{digest(script)}/mqtt.mjs"
        if _uses_broker(options):
            out.write(mqtt, script)
        preact = pyodide.npm_package("preact")
        static = _write_static(out, preact, PARTS + DEMO_PARTS if options.is_demo else PARTS)
        kept = _write_pages(
            out,
            apps,
            configs,
            views,
            translations,
            mqtt=mqtt,
            static=static,
            is_demo=options.is_demo,
        )
        # Pages do not keep what is written after them. But `site.json` may name a broker later.
        out.write(mqtt, script)
        npm_files = [pyodide.folder, client, preact]
        out.write("licences.txt", licences_text(npm_files, wheels, apps))
        out.write("site.json", site)
        out.finish()
    seconds = time.monotonic() - start
    changed = f"{out.changed} files changed" if out.changed else "nothing changed"
    say(f"the site is in {options.out}: {', '.join(names)} ({changed}, {seconds:.1f} s)")
    return sum(_transferred(out.folder / name) for name in (*kept, "index.html"))


def _check_names(names: Sequence[str], *, is_demo: bool) -> None:
    if is_demo:
        if "todo" not in names:
            raise BuildError("--demo shows the todo app: add apps/todo to the apps")
        names = [*names, *DEMO_APPS.values()]
    if len(set(names)) != len(names):
        raise BuildError(f"Two apps have the same name: {', '.join(sorted(names))}")


def _uses_broker(options: Options) -> bool:
    given = options.introducer
    return any(
        is_broker_address(address) for address in ([given] if isinstance(given, str) else given)
    )


def _site_json(options: Options) -> str:
    try:
        return site_json(
            options.introducer,
            options.hosts,
            token_url=options.token_url,
            keepers=options.keepers,
        )
    except ValueError as error:
        name, colon, reason = str(error).partition(":")
        raise BuildError(f"--{name.replace('_', '-')}{colon}{reason}") from None


def app_program(
    house: Wheelhouse, distribution: str, wheels: Sequence[Path], shell: Sequence[Path] = ()
) -> Program:
    """Return the wheels that an app needs beside those of the shell, and what it imports."""
    needed = [wheel for wheel in house.select([distribution], wheels) if wheel not in shell]
    own = (
        wheel for wheel in needed if parse_wheel_filename(wheel.name)[0] == canonical(distribution)
    )
    imports = [statement for wheel in own for statement in imports_of(wheel)]
    if any(statement.split()[1] == "zoneinfo" for statement in imports):
        if not any(wheel.name.startswith("tzdata-") for wheel in needed):
            raise BuildError(
                f"{distribution} imports zoneinfo, but a page has no time zone database. Pin "
                "tzdata in dependencies, and call zoneinfo.reset_tzpath([]) so that bots use it too"
            )
        imports.append("import zoneinfo; zoneinfo.ZoneInfo('UTC')")  # This imports more modules.
    return Program(needed, imports)


def write_python(
    out: SiteFolder,
    pyodide: Pyodide,
    shell: Program,
    apps: Sequence[Program],
    preloaded: str = "",
    *,
    has_snapshot: bool = False,
    has_brotli: bool = False,
) -> list[dict[str, Any]]:
    """Write Pyodide and the archives, and return what `_static/python.mjs` needs for each app.

    Paths are relative to the site. Pages fetch the files in `left_out` only if they need them.

    :param preloaded: the module that the snapshot has imported; without one there is no snapshot
    :param has_snapshot: include the snapshot, which a page otherwise makes on its first visit
    :param has_brotli: also compress with brotli, which takes half a minute the first time
    """
    sizes: dict[str, tuple[int, int]] = {}

    def write(name: str, content: bytes) -> str:
        # The file itself is gzipped too, for web servers that do not compress.
        compressed = gzipped(pyodide, content)
        out.write(name, compressed, compressed=False)
        out.write(f"{name}.gz", compressed)
        if has_brotli:
            out.write(f"{name}.br", brotli(pyodide, name.rpartition("/")[2], compressed))
        sizes[name] = (len(compressed), len(content))
        return name

    def place(name: str, content: bytes) -> str:
        return f"packages/{digest(content)}/{name}"

    folder = f"pyodide/{pyodide.version}/"
    out.write(f"{folder}pyodide.mjs", (pyodide.folder / "pyodide.mjs").read_bytes())
    large = ("pyodide.asm.wasm", "pyodide.asm.mjs")
    fetched = [write(folder + name, (pyodide.folder / name).read_bytes()) for name in large]
    packed = pack(pyodide, shell, apps)
    shared = [write(place(*archive), archive[1]) for archive in packed.shared.items()]
    left_out = [place(*archive) for archive in packed.left_out.items()]
    for name, content in zip(left_out, packed.left_out.values(), strict=True):
        out.write(name, content)
    config: dict[str, Any] = {"abi": pyodide.abi, "pyodide": folder, "shared": shared}
    fetched += shared
    if preloaded:
        name = snapshot_name(pyodide, packed.shared.values(), preloaded)
        snapshot = f"packages/{name}/python.snapshot"
        config |= {"snapshot": snapshot, "preloaded": preloaded, "has_snapshot": has_snapshot}
        if has_snapshot:
            made = make_snapshot(pyodide, name, [out.folder / name for name in shared], preloaded)
            out.write(snapshot, made)
            sizes[snapshot] = (len(made), len(made))
            fetched.append(snapshot)
    configs = []
    for archive in packed.apps:
        own = write(place("app.bin", archive), archive)
        loaded = {name: sizes[name] for name in (*fetched, own)}
        configs.append({**config, "own": [own], "left_out": left_out, "sizes": loaded})
    return configs


def _write_pages(
    out: SiteFolder,
    apps: Sequence[App],
    configs: Sequence[Mapping[str, Any]],
    views: Mapping[str, _View],
    translations: Mapping[str, Sequence[Translation]],
    *,
    mqtt: str,
    static: str,
    is_demo: bool,
) -> list[str]:
    """Write the pages and the service worker; return the files that it keeps.

    :param views: by the names of the apps
    :param translations: likewise
    """
    names = "catalogue", "dismiss", "keep_site", "login", "python", "requirements", "room", "view"
    modules = [f"{static}{name}.mjs" for name in (*names, "preact")]
    pages: dict[str, str] = {}
    imports = {"mqtt": f"../{mqtt}"}
    for app, files in zip(apps, configs, strict=True):
        view = views[app.name]
        for name, content in view.files.items():
            out.write(name, content)
        styles = [_write_file(out, app, style) for style in app.styles]
        styles += [name for name in view.files if name.endswith(".css")]
        config = {
            "name": app.name,
            "entry": app.entry,
            "title": app.title,
            "noun": app.noun,
            "state": app.state,
            "durability": app.durability,
            "kind": app.kind,
            "python": files,
            "view": view.url,
            "parent_page": None,
        }
        scripts = [f"../{_write_file(out, app, script)}" for script in app.scripts]
        page = partial(
            app_page,
            replace(app, trusted_origins=app.trusted_origins + view.origins),
            f"../{static}",
            imports=imports,
            styles=[f"../{style}" for style in styles],
            preloads=[f"../{name}" for name in (*modules, f"{files['pyodide']}pyodide.mjs")],
        )
        pages[f"{app.name}/"] = page(
            config, scripts=scripts, empty_view=view.empty, translations=translations[app.name]
        )
        if is_demo and (alias := DEMO_APPS.get(app.name)):
            # The windows are the voters. A keeper only relays, and only if WebRTC is blocked.
            config |= {"name": alias, "parent_page": "demo", "kind": Kind.DEVICES}
            pages[f"{alias}/"] = page(config, scripts=[f"../{static}framed.js", *scripts])
    languages = {name: [entry.language for entry in found] for name, found in translations.items()}
    pages["check/"] = check_page(f"../{static}", imports, site_languages(apps, languages))
    if is_demo:
        pages[""] = demo_page(apps, static)
    else:
        shown = apps if len(apps) > 1 else ()  # The front page opens a single app at once.
        pictures = {app.name: _write_file(out, app, app.picture) for app in shown if app.picture}
        pages[""] = front_page(apps, static, pictures, languages)
    kept = [name for name in out.versioned_files() if name not in configs[0]["left_out"]]
    catalogues = {
        path: content for found in translations.values() for _, path, content, _ in found if path
    }
    for path, content in catalogues.items():
        out.write(path, content)
        out.write(f"{path}.gz", gzip.compress(content, 9, mtime=0))
    _write_versions(out, pages, kept, list(catalogues))
    return kept


def _write_versions(
    out: SiteFolder, pages: Mapping[str, str], kept: Sequence[str], catalogues: Sequence[str]
) -> None:
    """Write the pages, with the version of the site in them, and the service worker.

    :param pages: the HTML by URL
    """
    version = digest(*(page.encode() for page in pages.values()))
    for path, page in pages.items():
        out.write(f"{path}index.html", page.replace("{{version}}", version))
    contents = {name: out.as_received(name) for name in out.versioned_files()}
    out.write("sw.js", service_worker(version, list(pages), kept, contents, catalogues))


def _write_static(out: SiteFolder, preact: Path, names: Sequence[str]) -> str:
    """Write the files that all pages share; return their folder.

    :param preact: the folder of the npm package
    """
    parts = {name: static_part(name) for name in names}
    parts["preact.mjs"] = (preact / "dist/preact.mjs").read_bytes()
    folder = f"static/{digest(*parts.values())}/"
    for name, content in parts.items():
        out.write(folder + name, content)
    return folder


def _write_file(out: SiteFolder, app: App, file: Path) -> str:
    """Write a style, script or picture of an app; return its path."""
    content = file.read_bytes()
    path = f"static/{digest(content)}/{app.name}-{file.name}"
    out.write(path, content)
    return path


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


def _transferred(file: Path) -> int:
    """The size of the best compressed copy, if there is one."""
    copies = (file.with_name(file.name + suffix) for suffix in (".br", ".gz", ""))
    return next(copy for copy in copies if copy.is_file()).stat().st_size
