"""Which messages are found in an app and in the shell, and that ours are all translated."""

import re
import sys
from pathlib import Path

import pytest
from babel.messages import Message

from tests.unit.web.builder.conftest import REPOSITORY, MakeApp
from wraft.core import Node
from wraft.core.errors import InvalidState
from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.languages import (
    SHELL_LOCALES,
    languages_of,
    shell_catalogue,
    shell_messages,
)
from wraft.web._tools.builder.project import read_app
from wraft.web._tools.builder.translation.extraction import WEB, app_messages
from wraft.web._tools.builder.translation.po_file import PoFile, key_of


def extract(app: Path, code: str) -> list[Message]:
    (app / "src/tiny/page.py").write_text(code)
    return [message for message in app_messages(read_app(app)) if message.locations]


@pytest.mark.parametrize(
    "code, expected",
    [
        ('i18n._("a" "b"); A = N_("c"); _(A); _("")', ["ab", "c"]),
        ('_("a {x}", x=join([_("b")]))', ["a {x}", "b"]),
        ("f\"{_('a')}!\"", ["a"]),
        ('_("a" if x else "b")', ["a", "b"]),
        ('_(NAMES["key"])', []),
        ('ngettext("a", "b", n); pgettext("c", "d")', [("a", "b"), "d"]),
    ],
)
def test_the_messages_of_a_view(make_app: MakeApp, code: str, expected: list[object]) -> None:
    assert [message.id for message in extract(make_app(), code)] == expected


@pytest.mark.parametrize("text", ['f"{x}"', '"a" + x', '"%s" % x', '"{}".format(x)'])
def test_a_computed_message_is_reported(make_app: MakeApp, text: str) -> None:
    with pytest.raises(BuildError, match=r"page\.py, line 2: .* cannot be translated"):
        extract(make_app(), f"\n_({text})")


SUBCLASS = "class A(Refused):\n  def __init__(self, field, text):\n    super().__init__"


@pytest.mark.parametrize(
    "code, expected",
    [
        ('Refused("a {b}")', ["a {{b}}"]),
        ('Refused(f"{a.name} or {b.name!r}, {a.name}")', ["{name} or {name2}, {name}"]),
        (
            'Refused(f"a {len(x)} {MAX:,} {y.strip()} {z[0]} {1}")',
            ["a {count} {max} {y} {z} {value}"],
        ),
        ('Refused("a " + b + " c")', ["a {b} c"]),
        ('A = "a {} {} {b}"\nRefused(A.format(1, 2, b=3))', ["a {value} {value2} {b}"]),
        ('Refused("a" if x else y or "b")', ["a", "b"]),
        ('A: Final = "a"\nB = "b"\nRefused(A)', ["a"]),
        ("Refused(ELSEWHERE)", ["elsewhere"]),
        ('def f():\n  text = "a"\n  Refused(text)\ndef g():\n  text = "b"', ["a"]),
        ('from wraft.core import Refused as No\nclass A(No): ...\nA("a")', ["a"]),
        ('Imported("a"); ValueError("b")', ["a"]),
        (f'{SUBCLASS}(text)\nA("a", "b"); A("a", text="c")', ["b", "c"]),
        (f'{SUBCLASS}(f"no {{field}}")\nA("a", "b")', ["no {field}"]),
        ('Refused(f"{a}: {b}")', []),
        ('a = f"a {x}"  # i18n\nb = "b"', ["a {x}"]),
        ('# i18n\na = {\n  "key": "a",\n  "other": b["c"] if d == "e" else "f"}', ["a", "f"]),
    ],
)
def test_the_texts_of_a_state(make_app: MakeApp, code: str, expected: list[str]) -> None:
    app = make_app()
    (app / "src/tiny/other.py").write_text('ELSEWHERE = "elsewhere"\nclass Imported(Refused): ...')
    (app / "src/tiny/_releases").mkdir()
    (app / "src/tiny/_releases/state.py").write_text('Refused("old")')
    assert list(map(key_of, extract(app, code))) == [("state", text) for text in expected]


def test_only_comments_for_translators_are_copied(make_app: MakeApp) -> None:
    code = '# Why.\n# Translators: a verb,\n# on a button.\n_("a")\n# Why.\n_("b")'
    comments = [message.auto_comments for message in extract(make_app(), code)]
    assert comments == [["a verb, on a button."], []]


def test_a_draft_must_not_translate(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "translating.py").write_text(
        "from msgspec import Struct\n"
        "from wraft.core import Refused, command\n"
        "from wraft.web.i18n import _\n"
        "class Seats(Struct):\n"
        "    @command\n"
        "    def take(self) -> None:\n"
        "        raise Refused(_('Taken.'))\n"
    )
    monkeypatch.syspath_prepend(tmp_path)
    try:
        with pytest.raises(InvalidState, match="each device translates it"):
            Node(__import__("translating").Seats(), draft=True)
    finally:
        del sys.modules["translating"]


def test_the_shell_has_its_noun_its_pages_and_the_refusals_of_core() -> None:
    assert set(map(key_of, shell_messages())) >= {
        ("noun: gender", "document"),
        ("", "This page needs JavaScript."),
        ("", "Why can I not connect?"),
        ("state", "This change could not be made."),
    }


def test_no_message_of_a_script_is_missed() -> None:
    scripts = (path.read_text(encoding="utf-8") for path in (WEB / "_static").glob("*js"))
    texts = {text for script in scripts for text in re.findall(r'\b_\(\s*"([^"\\]+)"[,)]', script)}
    assert texts
    assert texts <= {key_of(message)[1] for message in shell_messages()}


@pytest.mark.parametrize("path", sorted(SHELL_LOCALES.glob("*.po")), ids=lambda path: path.name)
def test_the_shell_is_translated(path: Path) -> None:
    file = PoFile(path, path.stem)
    messages = [message for message in shell_messages() if message.id]
    catalogue = shell_catalogue(file)
    assert "machine-translated" in path.read_text(encoding="utf-8").lower()
    assert file.updated(messages) == path.read_text(encoding="utf-8"), (
        "python -m tools.translations"
    )
    assert [key for key in map(key_of, messages) if not catalogue.forms(*key)] == []


@pytest.mark.parametrize("name", ["todo", "booking"])
def test_the_apps_are_translated(name: str) -> None:
    app = read_app(REPOSITORY / "apps" / name)
    notes: list[str] = []
    messages = [message for message in app_messages(app) if message.id]
    for language in languages_of(app, notes.append)[1:]:
        path = app.folder / f"locales/{language.tag}.po"
        text = path.read_text(encoding="utf-8")
        assert "machine-translated" in text.lower()
        assert PoFile(path, language.tag).updated(messages) == text, f"wraft web translate {name}"
    assert notes == []
