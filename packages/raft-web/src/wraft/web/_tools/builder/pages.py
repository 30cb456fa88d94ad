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
from itertools import zip_longest
from typing import Any, NamedTuple

from wraft.web._i18n import N_
from wraft.web._i18n.language import Language
from wraft.web._shell.page.urls import THREE_WINDOWS
from wraft.web._tools.builder.languages import name_of
from wraft.web._tools.builder.project import App
from wraft.web._tools.builder.wording import Text, Wording, app_text, site_languages

PARTS = (
    "boot.mjs",
    "catalogue.mjs",
    "check.css",
    "check.mjs",
    "connection_steps.mjs",
    "dismiss.mjs",
    "front.mjs",
    "hosts.mjs",
    "icon-180.png",
    "icon.svg",
    "keep_site.mjs",
    "language.js",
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

_COMMON = ("guard.js", "login.mjs", "requirements.mjs")
_SCRIPTS = {
    "page.html": (*_COMMON, "boot.mjs", "keep_site.mjs", "last_view.js"),
    "check.html": (*_COMMON, "check.mjs", "connection_steps.mjs"),
    "front.html": (),
}
"""The scripts whose messages each page can show."""

_SHARED_APPS = N_("Shared apps")
_THREE_WINDOWS = N_("Open in three windows")


class Translation(NamedTuple):
    """An app in one of its languages."""

    language: Language
    path: str = ""  # of its catalogue in the site; "" if it needs none
    content: bytes = b""  # of that file
    empty_view: str = ""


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
    translations: Sequence[Translation] = (),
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
    :param translations: with the app's own language first, whose empty view is `empty_view`
    """
    languages = [translation.language for translation in translations]
    wording = Wording(languages, app.noun)
    title = app_text(app.title, languages)
    details = [
        {"name": name_of(language.tag), "title": title(language)}
        | ({"catalogue": path, "integrity": _integrity(content)} if path else {})
        for language, path, content, _ in translations
    ]
    links = "\n".join(
        # Off until the app is shown: it may style `body`, and so the shell's own screens.
        f'<link rel="stylesheet" href="{html.escape(style)}" media="not all" data-app-style>'
        for style in styles
    )
    # async: Python takes longer to start, and does not wait for them.
    code = "\n".join(f'<script async src="{html.escape(script)}"></script>' for script in scripts)
    return _fill_page(
        "page.html",
        wording,
        title,
        details,
        policy=_policy(imports, app.trusted_origins),
        description=html.escape(app_text(app.description, languages)(wording.own)),
        static=html.escape(static),
        styles=links,
        preloads="\n".join(
            f'<link rel="modulepreload" href="{html.escape(url)}">' for url in preloads
        ),
        scripts=code,
        imports=_import_map(imports),
        config=_script(config),
        empty_view=empty_view,
        translated_views="".join(
            f'<template id="raft-empty-view-{html.escape(language.tag)}">{view}</template>'
            for language, _, _, view in translations[1:]
        ),
        attributes=" data-demo" if config.get("parent_page") == "demo" else "",
    )


def front_page(
    apps: Sequence[App],
    static: str,
    pictures: Mapping[str, str],
    languages: Mapping[str, Sequence[Language]] = {},
) -> str:
    """Return the front page, which links the apps. If there is only one, it opens that app.

    :param pictures: the URLs of the apps' pictures, by name
    :param languages: those of the apps, by name
    """
    wording = Wording(site_languages(apps, languages))

    def text_of(app: App, text: str) -> Text:
        return app_text(text, languages.get(app.name, ()))

    def picture_of(app: App) -> str:
        if app.name not in pictures:
            return ""
        # A picture shows the app's words in its own language.
        others = html.escape(" ".join(other.tag for other in languages.get(app.name, ())[1:]))
        return f'<img src="{html.escape(pictures[app.name])}" alt="" data-hidden-in="{others}">'

    entries = "\n".join(
        f'<li><a href="{html.escape(app.name)}/">'
        + picture_of(app)
        + wording.element("span", text_of(app, app.title))
        + (wording.element("small", text_of(app, app.description)) if app.description else "")
        + "</a><p data-three-windows hidden>"
        + wording.element(
            "a",
            wording.message(_THREE_WINDOWS),
            f' href="{html.escape(app.name)}/#{THREE_WINDOWS}"',
        )
        + "</p></li>"
        for app in apps
    )
    title = wording.message(_SHARED_APPS)
    redirect = ""
    if len(apps) == 1:
        title = text_of(apps[0], apps[0].title)
        redirect = (
            f'<script data-cfasync="false" src="{html.escape(static)}only_app.js" '
            f'data-app="{html.escape(apps[0].name)}/"></script>'
        )
    return _fill_page(
        "front.html",
        wording,
        title,
        policy=_policy({}),
        static=html.escape(static),
        redirect=redirect,
        hidden_pictures=" ".join(
            f'[lang="{tag}"] [data-hidden-in~="{tag}"] {{ display: none !important }}'
            for tag in (language.tag for language in wording.languages)
        ),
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


def check_page(static: str, imports: Mapping[str, str], languages: Sequence[Language] = ()) -> str:
    """Return the page that says why a device cannot connect."""
    return _fill_page(
        "check.html",
        Wording(languages),
        policy=_policy(imports),
        static=html.escape(static),
        imports=_import_map(imports),
    )


def service_worker(
    version: str,
    pages: Sequence[str],
    files: Sequence[str],
    contents: Mapping[str, list[bytes]],
    catalogues: Sequence[str] = (),
) -> str:
    """Return the service worker, which caches the site for offline use.

    :param pages: the URLs of the pages; all URLs are relative to the script
    :param files: the URLs of the files that pages use
    :param contents: by URL, each content with which a file may arrive
    :param catalogues: the URLs of the files that are kept only if their language is used
    """
    digests = {url: " ".join(map(_integrity, forms)) for url, forms in contents.items()}
    return _fill(
        "sw.js",
        version=version,
        pages=_escaped_json(pages),
        files=_escaped_json(files),
        catalogues=_escaped_json(catalogues),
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
    source = static_part("language.js") + static_part("guard.js")
    lines = (line.strip() for line in source.decode().splitlines())
    return " ".join(line for line in lines if line and not line.startswith("//"))


def _integrity(content: bytes) -> str:
    return f"sha256-{b64encode(sha256(content).digest()).decode()}"


def _import_map(imports: Mapping[str, str]) -> str:
    return _script({"imports": imports}).replace(" ", "")  # or a minifier would change its digest


def _script(value: Mapping[str, Any], *, is_ascii: bool = True) -> str:
    """Return JSON for a script element, which "<" could end."""
    return json.dumps(value, ensure_ascii=is_ascii).replace("<", "\\u003c")


def _escaped_json(value: object) -> str:
    """Return JSON to put between the double quotes of a JavaScript string."""
    return json.dumps(json.dumps(value))[1:-1]


def _fill_page(
    template: str,
    wording: Wording,
    title: Text = lambda _: "",
    details: Sequence[Mapping[str, str]] = (),
    **values: str,
) -> str:
    """Fill the template of a page that is translated.

    :param title: the text of `{{title}}`, and of the elements with the attribute `data-title`
    :param details: what the page's scripts need to know about each language
    """
    table = ""
    if wording.languages:
        languages = [
            {"tag": language.tag, "direction": language.direction, **(more or {})}
            for language, more in zip_longest(wording.languages, details)
        ]
        messages = wording.messages_of(_SCRIPTS[template])
        content = _script({"languages": languages, "messages": messages}, is_ascii=False)
        table = f'<script type="application/json" id="raft-languages">{content}</script>\n'
    text = wording.translate(static_part(template).decode())
    return _fill_in(
        text.replace(" data-title", wording.attribute(title)),
        language=wording.root_attributes(),
        languages=table,
        title=html.escape(title(wording.own)),
        **values,
    )


def _fill(template: str, **values: str) -> str:
    return _fill_in(static_part(template).decode(), **values)


def _fill_in(text: str, **values: str) -> str:
    text = text.replace("{{guard}}", _guard())
    for name, value in values.items():
        text = text.replace(f"{{{{{name}}}}}", value)
    return text
