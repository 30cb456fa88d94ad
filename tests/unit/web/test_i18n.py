"""Messages, numbers and dates appear in the page's language."""

from __future__ import annotations

import datetime as dt
import random
from decimal import Decimal

import pytest

from tests.unit.web.speaking import speaking
from wraft.core import Refused
from wraft.web import _i18n as shell
from wraft.web import html as h
from wraft.web._i18n.catalogue import NOUN, NOUN_GENDER, NOUN_PLURAL, STATE, Catalogue, values_in
from wraft.web._i18n.language import current
from wraft.web._shell.model.identity import initials
from wraft.web._shell.names import translated_name
from wraft.web._shell.storage.data_file import file_name
from wraft.web._shell.ui.messages import error_text
from wraft.web._tools.builder.wording import Wording
from wraft.web.i18n import _, format_date, format_list, format_number, localize, ngettext, pgettext

POLISH = "n==1 ? 0 : n%10>=2 && n%10<=4 && (n%100<10 || n%100>=20) ? 1 : 2"


def test_a_plural_follows_the_rule_of_its_catalogue() -> None:
    forms = {"": {"{n} file": ("{n} plik", "{n} pliki", "{n} plików"), "{n} cat": ("kot",)}}
    with speaking("pl", app=Catalogue(dict(forms), POLISH)):
        texts = [ngettext("{n} file", "{n} files", n) for n in (0, 1, 2, 12, 22)]
        assert texts == ["0 plików", "1 plik", "2 pliki", "12 plików", "22 pliki"]
        assert ngettext("{n} cat", "{n} cats", 5) == "kot", "a form is missing"
        assert ngettext("{n} dog", "{n} dogs", 5) == "5 dogs", "the message is missing"


def test_contexts_and_domains_are_separate() -> None:
    app = Catalogue({"": {"Free": ("Freigeben",)}, "adjective": {"Free": ("Frei",)}})
    with speaking("de", app=app):
        assert [_("Free"), pgettext("adjective", "Free")] == ["Freigeben", "Frei"]
        assert shell._("Free") == "Free"


def noun(word: str, *forms: str) -> dict[str, dict[str, tuple[str, ...]]]:
    contexts = NOUN, NOUN_PLURAL, NOUN_GENDER
    return {context: {word: (form,)} for context, form in zip(contexts, forms, strict=True)}


@pytest.mark.parametrize(
    "word, gender, expected",
    [
        ("list", "f", "Diese Liste, Listen"),
        ("list", "fv", "Diese Liste, Listen"),
        ("list", "x", "Dieses Liste, Listen"),
        ("untranslated", "f", "Dieses Dokument, Dokumente"),
    ],
)
def test_words_agree_with_the_apps_noun(word: str, gender: str, expected: str) -> None:
    message = "This {noun}, {nouns}"
    own = noun("document", "Dokument", "Dokumente", "n")
    own[""] = {message: ("{noun:Dieses,m=Dieser,f=Diese} {noun}, {nouns}",)}
    with speaking(
        "de", shell=Catalogue(own), app=Catalogue(noun("list", "Liste", "Listen", gender))
    ):
        assert shell._(message, noun=word) == expected
    assert shell._(message, noun=word) == f"This {word}, {word}s"


def test_braces_of_users_stay_text() -> None:
    app = Catalogue({STATE: {"{name} is taken.": ("{name} ist belegt.",), "A {{": ("Ein {{",)}})
    with speaking("de", app=app):
        assert _("Remove {title}?", title="{title.x} {") == "Remove {title.x} {?"
        assert _("{ and }") == "{ and }"
        assert localize("{0} { is taken.") == "{0} { ist belegt."
        assert localize("A {") == "Ein {"
        assert localize("{unknown") == "{unknown"


def test_the_most_specific_message_of_a_state_wins() -> None:
    messages = {"{x} is full.": ("{x} ist voll.",), "Room {x} is full.": ("Raum {x} ist voll.",)}
    with speaking("de", app=Catalogue({STATE: dict(messages)})):
        assert localize("Room 7 is full.") == "Raum 7 ist voll."


def test_the_values_that_are_found_give_the_text_again() -> None:
    rng = random.Random(1)

    def word() -> str:
        return "".join(rng.choices("ab {}", k=rng.randrange(4)))

    for _round in range(2000):
        names = "xyz"[: rng.randrange(4)]
        literals = [word().replace("{", "{{").replace("}", "}}") for _name in f"{names}."]
        template = literals[0] + "".join(map("{{{}}}{}".format, names, literals[1:], strict=False))
        text = template.format_map({name: word() for name in names})
        values = values_in(text, template)
        assert values is not None
        assert template.format_map(values) == text
        other = word() + word()
        if (values := values_in(other, template)) is not None:
            assert template.format_map(values) == other


def test_a_name_cannot_reorder_a_right_to_left_sentence() -> None:
    with speaking("ar", direction="rtl"):
        assert _("{name}!", name="Ann") == "\u2068Ann\u2069!"


@pytest.mark.parametrize(
    "value, german",
    [
        (2027, "2027"),
        (10**21 + 1, "1.000.000.000.000.000.000.001"),
        (Decimal("1200.50"), "1.200,50"),
        (Decimal("0.12345678901234567890123"), "0,12345678901234567890123"),
        (0.00001, "0,00001"),
        (float("inf"), "∞"),
        (dt.date(2027, 1, 5), "05.01.2027"),
        (dt.time(9, 30), "09:30"),
        (dt.datetime.fromisoformat("2027-01-05T23:30"), "05.01.2027, 23:30"),
    ],
)
def test_values_and_children_follow_a_declared_language(value: h.Text, german: str) -> None:
    with speaking("de"):
        assert [_("{x}", x=value), *h.p(value).children] == [german, german]
    assert [_("{x}", x=value), *h.p(value).children] == [str(value), str(value)]


def test_a_placeholder_can_have_a_format() -> None:
    with speaking("de"):
        text = _("{x:.2f} {n:03} {day.year} {day:%m}", x=1200.5, n=7, day=dt.date(2027, 1, 5))
    assert text == "1.200,50 007 2027 01"


def test_formats_take_the_options_of_intl() -> None:
    with speaking("de"):
        assert format_number(1200.5, style="currency", currency="EUR") == "1.200,50\xa0€"
        assert format_number(Decimal("0.25"), maximumFractionDigits=1) == "0,3"
        assert format_date(dt.date(2027, 1, 5), month="long", day="numeric") == "5. Januar"
        assert format_date(0, timeStyle="short", timeZone="Europe/Berlin") == "01:00"
        assert format_date(dt.time(9), timeZone="Europe/Berlin") == "09:00"
        assert format_list("abc") == "a, b und c"
        assert format_list("ab", type="disjunction") == "a oder b"
    assert [format_number(1200), format_list("abc")] == ["1,200", "a, b, c"]


def test_an_untranslated_message_keeps_its_direction() -> None:
    hebrew = "{name} נשמר."
    with speaking("he", direction="rtl", app=Catalogue({"": {"Saved {name}.": (hebrew,)}})):
        assert _("Saved.") == localize("Saved.") == "\u2068Saved.\u2069"
        assert shell._("{n} left.", n=2) == "\u20682 left.\u2069"
        assert _("Saved {name}.", name="a") == _(hebrew, name="a") == "\u2068a\u2069 נשמר."
        assert [localize(""), localize("Ann נשמר.")] == ["", "Ann נשמר."]
    with speaking("de"):
        assert _("Saved.") == "Saved."


def test_the_shell_can_use_an_isolated_message() -> None:
    with speaking("he", direction="rtl"):
        assert initials(shell._("Somebody")) == "S"
        assert translated_name("Brave Wren") == "Brave Wren"
        assert file_name("") == "data.json"
        assert error_text(Refused("Full.")) == "\u2068Full\u2069"
        page = Wording([current()]).translate("<p data-i18n>Wait.</p>")
        assert page == "<p>\u2068Wait.\u2069</p>"
