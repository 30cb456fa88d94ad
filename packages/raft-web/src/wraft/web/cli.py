"""Create, develop, release, build and serve WRaft web apps."""

from __future__ import annotations

import argparse
import asyncio
import importlib.util
import keyword
import re
import sys
from collections.abc import Sequence
from importlib import resources
from pathlib import Path
from typing import Final

from wraft.web.builder import BuildError


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command; return its exit status."""
    options, others = _parser().parse_known_args(arguments)
    if others and options.command != "serve":
        _parser().error(f"unrecognized arguments: {' '.join(others)}")
    if options.command == "dev" and not 0 <= (options.port or 0) <= 65535:
        _parser().error(f"argument --port: {options.port} is not a port from 0 to 65535")
    commands = {"new": _new, "dev": _dev, "release": _release, "build": _build, "bundle": _bundle}
    try:
        if options.command == "serve":
            from wraft.web.builder import serve  # noqa: PLC0415  (it needs an extra)

            return serve.main(others)
        commands[options.command](options)
    except BuildError as error:
        message = str(error)
    except ModuleNotFoundError as error:
        message = (
            f"the package {error.name} is missing. In the folder from which you installed WRaft, "
            'run: pip install -c wraft-packages.txt "wraft-web[dev]"'
        )
    else:
        return 0
    print(f"wraft web: {message}", file=sys.stderr)
    return 1


def _say(line: str) -> None:
    print(f"wraft web: {line}", flush=True)


def _new(options: argparse.Namespace) -> None:
    create_app(options.folder)
    _say(
        f"created an app in {options.folder}. Next:\n\n    cd {options.folder}\n    wraft web dev\n"
    )


def _dev(options: argparse.Namespace) -> None:
    from wraft.web.development.dev_server import serve_app  # noqa: PLC0415  (it needs an extra)

    try:
        asyncio.run(serve_app(options.folder, options.port, _say, open_browser=options.open))
    except KeyboardInterrupt:  # during the build, or on Windows
        print()


def _release(options: argparse.Namespace) -> None:
    from wraft.web.builder import history, inspection, project  # noqa: PLC0415  (it needs an extra)

    for name in options.apps:
        app = project.read_app(project.find_app(name, project.find_root(Path.cwd())))
        history.restore(app, options.sites, options.discard, _say)
        inspection.release_app(app, _say, "amend" if options.amend else "release")


def _build(options: argparse.Namespace) -> None:
    from wraft.web.builder.site import Options, build  # noqa: PLC0415  (it needs an extra)

    what = Options(
        apps=tuple(options.apps),
        out=options.out,
        wheels=tuple(options.wheels),
        introducer=tuple(options.introducer or ["/v1"]),
        hosts=tuple(options.hosts),
        token_url=options.token_url,
        keepers=tuple(options.keepers),
        is_release=True,
        is_local=options.local,
    )
    sizes = build(what, _say)
    print("\nThe first visit downloads:\n", *sizes, sep="\n")
    print(
        "\nOther Python modules are downloaded on demand. To make one available offline, write\n"
        "`import NAME` anywhere in the app."
    )
    print(f"\nTo try it, run `wraft web serve {options.out}`.")
    print("To put it on the internet, see docs/how_to/host_a_page.md.")


def _bundle(options: argparse.Namespace) -> None:
    from wraft.web.builder.site import bundle  # noqa: PLC0415  (it needs an extra)

    bundle(options.packages, options.out, _say)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="wraft web", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    new = commands.add_parser("new", help="create a small working app in a new folder")
    new.add_argument("folder", type=Path, metavar="NAME", help="the app's name, such as my-app")
    dev = commands.add_parser("dev", help="run a development server that reloads pages on save")
    dev.add_argument(
        "folder",
        type=Path,
        nargs="?",
        default=Path(),
        metavar="FOLDER",
        help="the app (default: .)",
    )
    dev.add_argument("--port", type=int, help="(default: the first free port from 8000)")
    dev.add_argument("--no-open", dest="open", action="store_false", help="do not open a browser")
    release = commands.add_parser("release", help="save the State's code as the next release")
    build = commands.add_parser("build", help="build one or more apps into a static site")
    for command in release, build:
        command.add_argument(
            "apps",
            nargs="*",
            default=["."],
            metavar="APP",
            help="the folder of an app, or its name in apps/ (default: this folder)",
        )
    _add_release_options(release)
    _add_build_options(build)
    bundle = commands.add_parser(
        "bundle", help="bundle WRaft for your own Pyodide or PyScript page"
    )
    bundle.add_argument(
        "packages", nargs="*", default=["wraft-web"], metavar="PACKAGE", help="(default: wraft-web)"
    )
    bundle.add_argument(
        "--out", type=Path, default=Path("wraft.zip"), help="the output file (default: %(default)s)"
    )
    # `serve` has its own parser, because it needs the introducer, which is an optional dependency.
    commands.add_parser("serve", add_help=False, help="serve a site, its introducer and its keeper")
    return parser


def _add_release_options(release: argparse.ArgumentParser) -> None:
    release.add_argument(
        "--from",
        dest="sites",
        type=Path,
        action="append",
        default=[],
        metavar="SITE",
        help="restore lost releases from a site's folder or its APP/releases.json, as well as git",
    )
    release.add_argument(
        "--discard",
        nargs="+",
        default=[],
        metavar="NAME",
        help="first delete these releases, which must never have been deployed; * is a wildcard",
    )
    release.add_argument("--amend", action="store_true", help="accept edits to earlier releases")


def _add_build_options(build: argparse.ArgumentParser) -> None:
    build.add_argument(
        "--out",
        type=Path,
        default=Path("site"),
        help="the folder to write the site to (default: %(default)s)",
    )
    _add_site_options(build)
    build.add_argument(
        "--wheels",
        type=Path,
        nargs="*",
        default=[],
        metavar="PATH",
        help="wheels, or folders with wheels, to use instead of building or downloading them",
    )


def _add_site_options(build: argparse.ArgumentParser) -> None:
    """Add the settings in `site.json`."""
    build.add_argument(
        "--introducer",
        action="append",
        metavar="URL",
        help="an introducer's WebSocket URL, in which {hostname} stands for the page's host name; "
        "a path on the page's host (default: /v1); or an MQTT broker, such as "
        "mqtts://broker.example/mqtt. If repeated, pages use all of them and need only one to work",
    )
    build.add_argument(
        "--token-url",
        default="",
        metavar="URL",
        help="where pages obtain a token, if the introducer admits only the site's visitors",
    )
    build.add_argument(
        "--keepers",
        nargs="*",
        default=[],
        metavar="URL",
        help="one or three keepers, each a WebSocket URL or a path such as /keeper/v1. They keep "
        "the data available while nobody is online, unless users opt out",
    )
    build.add_argument(
        "--local",
        action="store_true",
        help="optimize for tests and fast networks: the build and a page's first start are faster, "
        "but the download is twice as large",
    )
    build.add_argument(
        "--hosts",
        nargs="*",
        default=[],
        metavar="HOST",
        help="the hosts that serve the site, each with an optional port. A browser can run one "
        "member per host, and the page links to each of them",
    )


# --- a new app ------------------------------------------------------------------------------------


_NAME: Final = re.compile(r"[a-z][a-z0-9]*(-[a-z0-9]+)*")
_MAX_LENGTH: Final = 32
_RESERVED: Final = frozenset(
    {"check", "dev", "packages", "pyodide", "site", "src", "static", "tests"}
)
_PLACES: Final = {
    "README.md": "README.md",
    "gitignore": ".gitignore",
    "pyproject.toml": "pyproject.toml",
    "__init__.py": "src/my_app/__init__.py",
    "page.py": "src/my_app/page.py",
    "state.py": "src/my_app/state.py",
    "style.css": "src/my_app/style.css",
    "test_page.py": "tests/test_page.py",
    "test_state.py": "tests/test_state.py",
}


def create_app(folder: Path) -> None:
    """Create `folder` from `wraft.web.template`, naming the app after the folder.

    :raises BuildError: the name is invalid, or the folder already exists
    """
    name = folder.name
    check_name(name)
    if folder.exists():
        raise BuildError(f"{folder} already exists: choose another name, or remove it")
    module = name.replace("-", "_")
    title = name.replace("-", " ").capitalize()
    for source, place in _PLACES.items():
        text = (resources.files("wraft.web.template") / source).read_text(encoding="utf-8")
        for old, new in (
            ("wraft.web.template", module),
            ("my_app", module),
            ("my-app", name),
            ("My app", title),
        ):
            text = text.replace(old, new)
        path = folder / place.replace("my_app", module)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")


def check_name(name: str) -> None:
    """Validate an app's name, which is also used for its Python package and in its URL.

    :raises BuildError: the name is invalid
    """
    module = name.replace("-", "_")
    if not _NAME.fullmatch(name) or len(name) > _MAX_LENGTH:
        raise BuildError(
            f"The name {name!r} is not allowed. Use at most {_MAX_LENGTH} characters from a-z, 0-9 "
            "and '-', starting with a letter, as in my-app"
        )
    if keyword.iskeyword(module) or name in _RESERVED:
        raise BuildError(f"The name {name!r} is reserved: choose another one")
    if module in sys.stdlib_module_names or importlib.util.find_spec(module) is not None:
        raise BuildError(f"A Python package named {module} already exists: choose another name")


if __name__ == "__main__":
    sys.exit(main())
