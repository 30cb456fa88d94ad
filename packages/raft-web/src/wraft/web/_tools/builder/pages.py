"""Generates the site's HTML from templates."""

from __future__ import annotations

import ast
import html
import json
import textwrap
from base64 import b64encode
from collections.abc import Iterator, Mapping, Sequence
from hashlib import sha256
from importlib import resources
from typing import Any

from wraft.web._shell.page.urls import THREE_WINDOWS
from wraft.web._tools.builder.project import App

PARTS = (
    "boot.mjs",
    "check.css",
    "check.mjs",
    "connection_steps.mjs",
    "dismiss.mjs",
    "front.mjs",
    "hosts.mjs",
    "icon-180.png",
    "icon.svg",
    "keep_site.mjs",
    "last_view.js",
    "login.mjs",
    "member.css",
    "only_app.js",
    "python.mjs",
    "requirements.mjs",
    "room.mjs",
    "shell.css",
    "snapshot_worker.mjs",
    "ticker.js",
    "view.mjs",
)
"""The static files that all pages use."""

DEMO_PARTS = ("demo.mjs", "framed.js", "windows.css", "windows.mjs")
"""The static files that only the demo uses."""

DEMO_APPS = {"todo": "demo-todo", "bench": "demo-bench"}
"""The name of each app in the demo's windows. Browsers store data under an app's name, so these
windows cannot open the visitor's own lists."""


def static_part(name: str) -> bytes:
    """Read a file of the package's `_static` folder."""
    return (resources.files("wraft.web") / "_static" / name).read_bytes()


def app_page(
    app: App,
    static: str,
    config: Mapping[str, Any],
    *,
    imports: Mapping[str, str],
    styles: Sequence[str] = (),
    scripts: Sequence[str] = (),
    preloads: Sequence[str] = (),
    empty_view: str = "",
) -> str:
    """Return the page of an app.

    It has no web app manifest, so that a Home Screen icon opens the address that it was made from.
    A `start_url` would need the key, and Chrome on Android sends that URL to Google.

    :param static: the URL of the folder with the static files; all URLs are relative
    :param config: for `_static/boot.mjs`, and the page's part of
        `wraft.web._shell.page.settings.Settings`
    :param imports: the URLs of JavaScript modules that Python code imports by name
    :param preloads: the URLs of small modules. Large files would delay the first view
    :param empty_view: the HTML that a first visit shows until Python runs
    """
    links = "\n".join(
        # Off until the app is shown: it may style `body`, and so the shell's own screens.
        f'<link rel="stylesheet" href="{html.escape(style)}" media="not all" data-app-style>'
        for style in styles
    )
    # async: Python takes longer to start, and does not wait for them.
    code = "\n".join(f'<script async src="{html.escape(script)}"></script>' for script in scripts)
    return _fill(
        "page.html",
        policy=_policy(imports, app.trusted_origins),
        title=html.escape(app.title),
        description=html.escape(app.description),
        noun=html.escape(app.noun),
        static=html.escape(static),
        styles=links,
        preloads="\n".join(
            f'<link rel="modulepreload" href="{html.escape(url)}">' for url in preloads
        ),
        scripts=code,
        imports=_import_map(imports),
        config=_script(config),
        empty_view=empty_view,
        attributes=" data-demo" if config.get("parent_page") == "demo" else "",
    )


def front_page(apps: Sequence[App], static: str, pictures: Mapping[str, str]) -> str:
    """Return the front page, which links the apps. If there is only one, it opens that app.

    :param pictures: the URLs of the apps' pictures, by name
    """
    entries = "\n".join(
        f'<li><a href="{html.escape(app.name)}/">'
        + (f'<img src="{html.escape(pictures[app.name])}" alt="">' if app.name in pictures else "")
        + html.escape(app.title)
        + (f"<small>{html.escape(app.description)}</small>" if app.description else "")
        + f'</a><p data-three-windows hidden><a href="{html.escape(app.name)}/#{THREE_WINDOWS}">'
        + "Open in three windows</a></p></li>"
        for app in apps
    )
    title = "Shared apps"
    redirect = ""
    if len(apps) == 1:
        title = apps[0].title
        redirect = (
            f'<script data-cfasync="false" src="{html.escape(static)}only_app.js" '
            f'data-app="{html.escape(apps[0].name)}/"></script>'
        )
    return _fill(
        "front.html",
        policy=_policy({}),
        title=html.escape(title),
        static=html.escape(static),
        redirect=redirect,
        apps=entries,
    )


def demo_page(apps: Sequence[App], static: str) -> str:
    """Return the front page that shows todo or bench in three windows, and links the other apps."""
    links = "\n".join(
        f'<a href="{html.escape(app.name)}/" title="{html.escape(app.description)}">'
        f"The {html.escape(app.name)} app</a>"
        for app in apps
        if app.name not in DEMO_APPS
    )
    bench = '<a href="?bench" id="run-bench" data-if="todo">Run the benchmark</a>'
    real_windows = " or ".join(
        f'<a href="{app.name}/#{THREE_WINDOWS}">{app.name}</a>'
        for app in apps
        if app.name in DEMO_APPS
    )
    return _fill(
        "demo.html",
        policy=_policy({}, frames="*"),  # `site.json` can name any hosts without a new build.
        static=html.escape(static),
        bench=bench if any(app.name == "bench" for app in apps) else "",
        real_windows=real_windows,
        apps=links,
        commands="".join(_command_sources(next(app for app in apps if app.name == "todo"))),
    )


def _command_sources(todo: App) -> Iterator[str]:
    """Yield a hidden element with the source of each command of the todo app."""
    source = (todo.folder / "src/todo/state.py").read_text(encoding="utf-8-sig")
    lines = source.splitlines()
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.FunctionDef) and "command" in map(ast.unparse, node.decorator_list):
            text = "\n".join(lines[node.decorator_list[0].lineno - 1 : node.end_lineno])
            code = html.escape(textwrap.dedent(text))
            yield f'<code data-command="{node.name}" hidden>{code}</code>'


def check_page(static: str, imports: Mapping[str, str]) -> str:
    """Return the page that says why a device cannot connect."""
    return _fill(
        "check.html",
        policy=_policy(imports),
        static=html.escape(static),
        imports=_import_map(imports),
    )


def service_worker(
    version: str, pages: Sequence[str], files: Sequence[str], contents: Mapping[str, list[bytes]]
) -> str:
    """Return the service worker, which caches the site for offline use.

    :param pages: the URLs of the pages; all URLs are relative to the script
    :param files: the URLs of the files that pages use
    :param contents: by URL, each content with which a file may arrive
    """
    digests = {url: " ".join(map(_integrity, forms)) for url, forms in contents.items()}
    return _fill(
        "sw.js",
        version=version,
        pages=_escaped_json(pages),
        files=_escaped_json(files),
        digests=_escaped_json(digests),
    )


def _policy(
    imports: Mapping[str, str], trusted_origins: Sequence[str] = (), frames: str = ""
) -> str:
    """Return the Content-Security-Policy: text that gets into a page's HTML cannot run or load.

    Pyodide needs `eval`. The MQTT client makes a worker from a blob, which only a script can start.
    Connections may go anywhere, because `site.json` can name any introducer without a new build.
    """
    own = " ".join(["'self'", *trusted_origins])
    return (
        f"default-src {own} data: blob:; "
        f"script-src {own} 'unsafe-eval' 'wasm-unsafe-eval' "
        f"'{_integrity(_import_map(imports).encode())}' '{_integrity(_guard().encode())}'; "
        f"style-src {own} 'unsafe-inline'; worker-src 'self' blob:; frame-src {frames or own}; "
        f"connect-src * ws: wss: data: blob:; form-action {own}; object-src 'none'; base-uri 'none'"
    )


def _guard() -> str:
    """Return the pages' inline script as one line, so that line endings cannot alter its hash."""
    lines = (line.strip() for line in static_part("guard.js").decode().splitlines())
    return " ".join(line for line in lines if line and not line.startswith("//"))


def _integrity(content: bytes) -> str:
    return f"sha256-{b64encode(sha256(content).digest()).decode()}"


def _import_map(imports: Mapping[str, str]) -> str:
    return _script({"imports": imports}).replace(" ", "")  # or a minifier would change its digest


def _script(value: Mapping[str, Any]) -> str:
    """Return JSON for a script element, which "<" could end."""
    return json.dumps(value).replace("<", "\\u003c")


def _escaped_json(value: object) -> str:
    """Return JSON to put between the double quotes of a JavaScript string."""
    return json.dumps(json.dumps(value))[1:-1]


def _fill(template: str, **values: str) -> str:
    text = static_part(template).decode().replace("{{guard}}", _guard())
    for name, value in values.items():
        text = text.replace(f"{{{{{name}}}}}", value)
    return text
