"""The words that a page shows without Python."""

import json
from pathlib import Path
from typing import Any

from tests.unit.web.builder.html_reader import Reader
from wraft.web._i18n.catalogue import NOUN, NOUN_GENDER, NOUN_PLURAL, Catalogue
from wraft.web._i18n.language import Language
from wraft.web._tools.builder.pages import Translation, app_page, check_page, front_page
from wraft.web._tools.builder.project import App
from wraft.web._tools.builder.wording import site_languages

APP = App(Path("/apps/x"), "x", "x", "x:X", "Notes", "", (), noun="list")
NO_PLACE = "This {noun} has no place for what you typed: {texts}"
SHELL: dict[str, tuple[str, ...]] = {
    "Your {nouns}": ("Deine {nouns}",),
    NO_PLACE: ("{noun:Dieses,f=Diese} {noun} hat keinen Platz für: {texts}",),
    "Try again": ("Geht's </script> <b>jetzt</b>?",),
    "Meeting server": ("Vermittlungsserver",),
    "Shared apps": ("Gemeinsame Apps",),
}
OWN: dict[str, dict[str, tuple[str, ...]]] = {
    "": {"Notes": ("Notizen",)},
    NOUN: {"list": ("Liste",)},
}
OWN |= {NOUN_PLURAL: {"list": ("Listen",)}, NOUN_GENDER: {"list": ("f",)}}
GERMAN = Language("de", shell=Catalogue({"": SHELL}), app=Catalogue(OWN))
ENGLISH = Language("en")


def page(*languages: Language) -> str:
    return app_page(APP, "", {}, imports={}, translations=list(map(Translation, languages)))


def table(text: str) -> Any:
    return json.loads(text.partition('id="raft-languages">')[2].partition("</script>")[0])


def texts(text: str) -> list[list[str]]:
    return [json.loads(value) for value in Reader(text).all("data-raft-text")]


def test_an_app_without_languages_gets_no_translations() -> None:
    read = Reader(page())
    assert "Your lists" in read.text
    assert (read.all("lang"), read.all("dir"), texts(page())) == (["en"], [], [])
    assert "raft-languages" not in read.all("id")


def test_the_html_is_written_in_the_apps_own_language() -> None:
    read = Reader(page(GERMAN, ENGLISH))
    assert read.all("lang") == ["de"]
    assert "Deine Listen" in read.text
    assert "b" not in [tag for tag, _ in read.elements]


def test_each_text_is_in_the_page_in_each_language() -> None:
    made = page(ENGLISH, GERMAN)
    assert ["Notes", "Notizen"] in texts(made)
    assert ["Try again", *SHELL["Try again"]] in texts(made)
    assert table(made)["messages"][NO_PLACE] == [
        "This list has no place for what you typed: {texts}",
        "Diese Liste hat keinen Platz für: {texts}",
    ]


def test_a_page_has_only_the_messages_of_its_own_scripts() -> None:
    assert "Meeting server" not in table(page(GERMAN))["messages"]
    assert table(check_page("", {}, [GERMAN]))["messages"]["Meeting server"] == [
        "Vermittlungsserver"
    ]


def test_shared_pages_have_the_languages_of_all_apps() -> None:
    plain = App(Path("/apps/y"), "y", "y", "y:Y", "Plain", "", ())
    assert site_languages([plain], {}) == []
    made = front_page([plain, APP], "", {}, {"x": [GERMAN]})
    assert [language["tag"] for language in table(made)["languages"]] == ["en", "de"]
    assert ["Shared apps", "Gemeinsame Apps"] in texts(made)
    assert "Notizen" in Reader(made).text


def test_a_picture_is_hidden_where_the_app_would_show_other_words() -> None:
    made = front_page([APP], "", {"x": "x.webp"}, {"x": [ENGLISH, GERMAN]})
    assert '<img src="x.webp" alt="" data-hidden-in="de">' in made
    assert '[lang="de"] [data-hidden-in~="de"] { display: none !important }' in made
