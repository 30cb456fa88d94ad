"""Create, develop, build and serve WRaft web apps."""

from __future__ import annotations

import asyncio
import importlib.util
import keyword
import re
import sys
from collections.abc import Sequence
from importlib import resources
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

import click

from wraft.cli import Lazy
from wraft.cli.options import PORT, Command, hide_secrets, how_to_install, option
from wraft.web._tools.builder import BuildError

if TYPE_CHECKING:
    from wraft.core.unstable import Mode


class _Group(click.Group):
    command_class = Command

    def invoke(self, ctx: click.Context) -> object:
        try:
            return super().invoke(ctx)
        except BuildError as error:
            message = str(error)
        except ModuleNotFoundError as error:
            message = f"the package {error.name} is missing. {how_to_install('web')}"
        print(f"wraft web: {hide_secrets(message)}", file=sys.stderr)
        return 1


web: Final = _Group(help=__doc__)
# Its options come from the introducer, which is an optional dependency.
web.add_command(
    Lazy("web._tools.builder.serve:serve", "Serve a site, introducer and keeper."), "serve"
)


def _say(line: str) -> None:
    print(f"wraft web: {line}", flush=True)


@web.command()
@click.argument("folder", metavar="NAME", type=Path)
@option("--react", "write its view in React and TypeScript instead of Python")
def new(folder: Path, *, react: bool) -> None:
    """Create a small working app in a new folder, such as my-app."""
    create_app(folder, react=react)
    _say(f"created an app in {folder}. Next:\n\n    cd {folder}\n    wraft web dev\n")


@web.command()
@click.argument("folder", type=Path, default=".")
@option("--port PORT", "the port to listen on (default: the first free one from 8000)", type=PORT)
@option("--no-open", "do not open a browser")
def dev(folder: Path, port: int | None, *, no_open: bool) -> None:
    """Run a development server that reloads pages on save. FOLDER is the app (default: .)."""
    from wraft.web._tools.development.dev_server import (  # noqa: PLC0415  (it needs an extra)
        serve_app,
    )

    try:
        asyncio.run(serve_app(folder, port, _say, open_browser=not no_open))
    except KeyboardInterrupt:  # during the build, or on Windows
        print()


@web.command()
@click.argument("arguments", metavar="[APP] [LANGUAGE]...", nargs=-1)
def translate(arguments: Sequence[str]) -> None:
    """Create or update an app's translations, such as locales/de.po.

    APP is a folder, or a name in apps/ (default: .). A LANGUAGE is a tag such as de or pt-BR
    (default: all that the app has). No translation is ever deleted.
    """
    from wraft.web._tools.builder import languages, project  # noqa: PLC0415  (it needs an extra)

    root = project.find_root(Path.cwd())
    try:
        folder, tags = project.find_app(arguments[0] if arguments else ".", root), arguments[1:]
    except BuildError:
        if not Path("pyproject.toml").is_file() or not re.fullmatch(r"[\w-]+", arguments[0]):
            raise
        folder, tags = Path.cwd(), arguments
    languages.update_translations(project.read_app(folder), tags, _say)


def release(name: str, sites: Sequence[Path], discard: Sequence[str], mode: Mode) -> None:
    """Run `wraft release` for an app."""
    from wraft.web._tools.builder import (  # noqa: PLC0415  (it needs an extra)
        history,
        inspection,
        project,
    )

    try:
        app = project.read_app(project.find_app(name, project.find_root(Path.cwd())))
        if mode == "check":
            history.check_history(app, None, print)
        else:
            history.restore(app, sites, discard, print)
        inspection.release_app(app, print, mode)
    except BuildError as error:
        raise click.ClickException(str(error)) from error


@web.command()
@click.argument("apps", metavar="[APP]...", nargs=-1, default=["."])
@option("--out DIR", "the folder to write the site to", type=Path, default="site")
@option(
    "--introducer URL",
    "an introducer's WebSocket URL, in which {hostname} stands for the page's host name; "
    "a path on the page's host, or in the site's folder if it starts with ./; "
    "or an MQTT broker, such as mqtts://broker.example/mqtt. "
    "If repeated, pages use all of them and need only one to work",
    multiple=True,
    default=["./v1"],
)
@option("--token-url URL", "where pages obtain a token, if the introducer needs one", default="")
@option(
    "--keepers URL ...",
    "one or three keepers, each a WebSocket URL or a path such as /keeper/v1. They keep "
    "the data available while nobody is online, unless users opt out",
)
@option(
    "--local",
    "optimize for tests and fast networks: the build and a page's first start are faster, "
    "but the download is twice as large",
    "is_local",
)
@option("--no-brotli", "use only gzip: the first build is faster, but the download is larger")
@option(
    "--demo",
    "replace the front page with one that shows Raft between three todo windows; "
    "the site needs three host names",
    "is_demo",
)
@option(
    "--hosts HOST ...",
    "the hosts that serve the site, each with an optional port. A browser can run one "
    "member per host, and the page links to each of them",
)
@option(
    "--wheels PATH ...",
    "wheels, or folders with wheels, to use instead of building or downloading them",
    type=Path,
)
def build(out: Path, **options: Any) -> None:
    """Build apps into a static site. APP is a folder, or a name in apps/ (default: .)."""
    from wraft.web._tools.builder.site import Options, build  # noqa: PLC0415  (it needs an extra)

    size = build(Options(out=out, is_release=True, **options), _say)
    print(f"\nThe first visit downloads {size / 1e6:.1f} MB, compressed.")
    print(
        "Other Python modules are downloaded on demand. To make one available offline, write\n"
        "`import NAME` anywhere in the app."
    )
    print(f"\nTo try it, run `wraft web serve {out}`.")
    print("To put it on the internet, see docs/how_to/host_a_page.md.")


@web.command()
@click.argument("packages", metavar="[PACKAGE]...", nargs=-1, default=["wraft-web"])
@option("--out FILE", "the output file", type=Path, default="wraft.zip")
def bundle(packages: Sequence[str], out: Path) -> None:
    """Bundle WRaft for your own Pyodide or PyScript page. The default PACKAGE is wraft-web."""
    from wraft.web._tools.builder.bundle import bundle  # noqa: PLC0415  (it needs an extra)

    bundle(packages, out, _say)


# --- a new app ------------------------------------------------------------------------------------


_NAME: Final = re.compile(r"[a-z][a-z0-9]*(-[a-z0-9]+)*")
_MAX_LENGTH: Final = 32
_RESERVED: Final = frozenset(
    {"check", "dev", "packages", "pyodide", "site", "src", "static", "tests"}
)
_PLACES: Final = {
    "README.md": "README.md",
    "gitattributes": ".gitattributes",
    "gitignore": ".gitignore",
    "pyproject.toml": "pyproject.toml",
    "__init__.py": "src/my_app/__init__.py",
    "page.py": "src/my_app/page.py",
    "state.py": "src/my_app/state.py",
    "style.css": "src/my_app/style.css",
    "test_page.py": "tests/test_page.py",
    "test_state.py": "tests/test_state.py",
}
_REACT_PLACES: Final = {
    **{
        name: _PLACES[name]
        for name in ("gitattributes", "__init__.py", "state.py", "test_state.py")
    },
    **{f"react/{name}": _PLACES[name] for name in ("README.md", "gitignore", "page.py")},
    **{f"react/{name}": name for name in ("package.json", "package-lock.json", "pyproject.toml")},
    **{f"react/{name}": name for name in ("tsconfig.json", "vite.config.ts")},
    **{f"react/{name}": f"view/{name}" for name in ("App.tsx", "main.tsx", "room.d.ts")},
    "style.css": "view/style.css",
}


def create_app(folder: Path, *, react: bool = False) -> None:
    """Create `folder` from `wraft.web._tools.template`, naming the app after the folder.

    :raises BuildError: the name is invalid, or the folder already exists
    """
    name = folder.name
    check_name(name)
    if folder.exists():
        raise BuildError(f"{folder} already exists: choose another name, or remove it")
    module = name.replace("-", "_")
    title = name.replace("-", " ").capitalize()
    for source, place in (_REACT_PLACES if react else _PLACES).items():
        text = (resources.files("wraft.web._tools.template") / source).read_text(encoding="utf-8")
        for old, new in (
            ("wraft.web._tools.template", module),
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
