"""Finds the messages of the shell and of an app, and returns them as Babel's templates."""

from __future__ import annotations

import ast
import io
import re
from collections.abc import Iterable, Iterator
from functools import cache
from html.parser import HTMLParser
from itertools import islice, takewhile
from pathlib import Path
from typing import Final

from babel.messages import Catalog, Message
from babel.messages.extract import extract

import wraft.core
from wraft.web._i18n.catalogue import NOUN, NOUN_GENDER, NOUN_PLURAL
from wraft.web._i18n.language import DEFAULT_NOUN
from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.project import App, files_of
from wraft.web._tools.builder.translation.sources import COMMENT_TAG, Source, name_in
from wraft.web._tools.builder.translation.state_messages import state_messages

WEB: Final = Path(__file__).parents[3]
"""The folder of `wraft.web`."""

_TEXT_ARGUMENTS: Final = {"_": 1, "N_": 1, "gettext": 1, "ngettext": 2, "pgettext": 2}
_MAY_HAVE_MESSAGES: Final = re.compile(rb"\b(?:N?_|[np]?gettext|Refused)[()]|#\s*i18n")
_SCRIPT_CALL: Final = re.compile(r'\b_\(\s*"')
_NOUN_COMMENTS: Final = {
    NOUN: "What the data is called, in the singular and without an article.",
    NOUN_PLURAL: "The plural of that word.",
    NOUN_GENDER: (
        "The gender of that word. German: m, f or n. Spanish: m or f. French: m or f, but mv or fv "
        "if it begins with a vowel sound. Other languages: the letters that your translations "
        "use, as in {noun:Dieses,m=Dieser,f=Diese}, or nothing."
    ),
}


@cache
def shell_messages() -> Catalog:
    """Return the messages of the shell, with core's refusals. Do not change the result.

    Locations are relative to `wraft/web`, such as `_static/page.html`. Core's start with `core/`.
    """
    core = Path(wraft.core.__file__).parent
    own = [path for path in _with_messages(WEB) if not path.is_relative_to(WEB / "_tools")]
    own.append(WEB / "_tools/builder/pages.py")  # It writes a part of the front page.
    sources = [Source(path, path.relative_to(WEB).as_posix()) for path in own]
    sources += [Source(p, p.relative_to(core.parent).as_posix()) for p in _with_messages(core)]
    pages = [_PageParser(path) for path in sorted((WEB / "_static").glob("*.html"))]
    scripts = sorted(path for path in (WEB / "_static").iterdir() if path.suffix in {".js", ".mjs"})
    return _template(
        _noun_messages(DEFAULT_NOUN),
        *(page.messages for page in pages),
        *map(_script_messages, scripts),
        _python_messages(sources),
    )


def app_messages(app: App) -> Catalog:
    """Return the messages of an app's settings and of its Python code, without saved releases.

    :raises BuildError: a file has a syntax error, or a message that cannot be translated
    """
    settings = [
        Message(text, auto_comments=[f"The app's {setting}."])
        for setting, text in (("title", app.title), ("description", app.description))
    ]
    noun = [] if app.noun == DEFAULT_NOUN else _noun_messages(app.noun)
    return _template(noun, settings, _python_messages(app_sources(app)))


def app_sources(app: App) -> list[Source]:
    """Return an app's Python files, without saved releases.

    :raises BuildError: one has a syntax error
    """
    paths = {path: path.relative_to(app.folder) for path in files_of(app.folder)}
    return [
        Source(path, name.as_posix())
        for path, name in paths.items()
        if path.suffix == ".py" and "_releases" not in name.parts
    ]


def _with_messages(folder: Path) -> list[Path]:
    """Searching is a hundred times faster than parsing."""
    paths = sorted(folder.rglob("*.py"))
    return [path for path in paths if _MAY_HAVE_MESSAGES.search(path.read_bytes())]


def _template(*groups: Iterable[Message]) -> Catalog:
    template = Catalog()
    for group in groups:
        for message in group:
            if message.id:
                template[message.id] = message
    return template


def _noun_messages(noun: str) -> list[Message]:
    return [
        Message(noun, auto_comments=[comment], context=context)
        for context, comment in _NOUN_COMMENTS.items()
    ]


def _python_messages(sources: list[Source]) -> list[Message]:
    messages = [message for source in sources for message in _calls(source)]
    return sorted([*messages, *state_messages(sources)], key=lambda message: message.locations)


def _calls(source: Source) -> Iterator[Message]:
    """Yield the messages that are passed to `_` and its relatives.

    Babel's extractor for Python reads tokens, and so silently misses a message that is nested in
    the values of another one, or in an f-string, and joins the two of `_("a" if x else "b")`.
    """
    for call in source.nodes:
        if not isinstance(call, ast.Call) or (name := name_in(call.func)) not in _TEXT_ARGUMENTS:
            continue
        texts = [_literals(argument, source) for argument in call.args[: _TEXT_ARGUMENTS[name]]]
        lines = (call.lineno, *(argument.lineno for argument in call.args[:1]))
        match name, texts:
            case "ngettext", [singulars, plurals]:
                for forms in zip(singulars, plurals, strict=False):
                    yield source.message(forms, None, *lines)
            case "pgettext", [[context], messages]:
                yield from (source.message(text, context or None, *lines) for text in messages)
            case _, [messages]:
                yield from (source.message(text, None, *lines) for text in messages)


def _literals(node: ast.expr, source: Source) -> list[str]:
    """Return the strings that an argument can be; none for a variable, which `N_` has marked."""
    match node:
        case ast.Constant(value=str(text)):
            return [text]
        case ast.IfExp(body=first, orelse=second):
            return _literals(first, source) + _literals(second, source)
        case ast.JoinedStr():
            kind = "an f-string"
        case ast.BinOp() | ast.Call(func=ast.Attribute(value=ast.Constant(), attr="format")):
            kind = "a computed string"
        case _:
            return []
    raise BuildError(
        f"{source.path}, line {node.lineno}: {kind} cannot be translated. Pass a literal and its "
        'values, as in _("Remove {title}?", title=title)'
    )


def _script_messages(path: Path) -> Iterator[Message]:
    """Yield the messages that a script passes to `_`.

    Babel starts anew at each call. Otherwise it would miss nested ones, and any that follow a
    regular expression such as `/[^/]/`, which it misreads.
    """
    script = path.read_text(encoding="utf-8")
    for call in _SCRIPT_CALL.finditer(script):
        *above, _ = script[: call.start()].split("\n")
        comments = takewhile(lambda line: line.lstrip().startswith("//"), reversed(above))
        rest = "\n".join([*reversed(list(comments)), script[call.start() :]])
        found = extract(
            "javascript",
            io.BytesIO(rest.encode()),
            keywords={"_": None},
            comment_tags=[COMMENT_TAG],
            strip_comment_tags=True,
        )
        for _line, text, notes, _context in islice(found, 1):
            location = (f"_static/{path.name}", len(above) + 1)
            yield Message(text, locations=[location], auto_comments=notes)


class _PageParser(HTMLParser):
    """Collects the text of each element that has the attribute `data-i18n`."""

    def __init__(self, path: Path) -> None:
        super().__init__()
        self.messages: list[Message] = []
        self._is_marked = False
        self._name = f"_static/{path.name}"
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:  # noqa: ARG002  (an override)
        self._is_marked = "data-i18n" in dict(attrs)

    def handle_endtag(self, tag: str) -> None:  # noqa: ARG002  (an override)
        self._is_marked = False

    def handle_data(self, data: str) -> None:
        if self._is_marked:
            location = (self._name, self.getpos()[0])
            self.messages.append(Message(data.strip(), locations=[location]))
