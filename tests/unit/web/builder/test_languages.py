"""What a build makes of an app's `.po` files, and what `wraft web translate` writes into them."""

from pathlib import Path

import pytest
from click.testing import CliRunner

from tests.unit.web.builder.conftest import TABLE, MakeApp
from wraft.web._i18n import language as page_language
from wraft.web._i18n.language import Language
from wraft.web._tools.builder import BuildError, languages
from wraft.web._tools.builder.languages import languages_of, name_of, update_translations
from wraft.web._tools.builder.project import read_app
from wraft.web._tools.cli import web
from wraft.web._tools.development import dev_server
from wraft.web.i18n import _, format_number, language, localize, ngettext
from wraft.web.testing import in_language

PAGE = """
_("Add")
_("Remove {title}?", title=title)
ngettext("{n} item", "{n} items", count)
Refused(f"{slot.label} is taken.")
"""
ADD = 'msgid "Add"\nmsgstr "Hinzufügen"\n\n'
REMOVE = 'msgid "Remove {title}?"\nmsgstr '
ITEMS = 'msgid "{n} item"\nmsgid_plural "{n} items"\n'
YOURS = 'msgctxt "wraft"\nmsgid "Your {nouns}"\nmsgstr '
SHIPPED = """
msgctxt "noun"
msgid "document"
msgstr "Dokument"

msgid "Try again"
msgstr "Erneut versuchen"

msgid "{n} thing"
msgid_plural "{n} things"
msgstr[0] "{n} Ding"
msgstr[1] "{n} Dinge"
"""


def plural_forms(value: str) -> str:
    return f'msgid ""\nmsgstr ""\n"Plural-Forms: {value}\\n"\n\n'


def noun(word: str, *forms: str) -> str:
    contexts = ("noun", "noun: plural", "noun: gender")
    return "".join(
        f'msgctxt "{context}"\nmsgid "{word}"\nmsgstr "{form}"\n\n'
        for context, form in zip(contexts, forms, strict=False)
    )


class Project:
    """An app with a few messages."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.said: list[str] = []
        self.page = folder / "src/tiny/page.py"
        self.page.write_text(PAGE)
        (folder / "locales").mkdir()

    def set(self, settings: str) -> None:
        with (self.folder / "pyproject.toml").open("a") as file:
            file.write(settings)

    def write(self, text: str | bytes, name: str = "de") -> None:
        content = text if isinstance(text, bytes) else text.encode()
        (self.folder / f"locales/{name}.po").write_bytes(content)

    def build(self) -> dict[str, Language]:
        self.said.clear()
        return {found.tag: found for found in languages_of(read_app(self.folder), self.said.append)}

    def translate(self, tag: str = "de") -> str:
        update_translations(read_app(self.folder), [tag], self.said.append)
        return (self.folder / f"locales/{tag}.po").read_text(encoding="utf-8")


@pytest.fixture
def project(make_app: MakeApp, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Project:
    (tmp_path / "de.po").write_text(SHIPPED)
    (tmp_path / "fr.po").write_text("")
    monkeypatch.setattr(languages, "SHELL_LOCALES", tmp_path)
    return Project(make_app(TABLE))


# --- building -------------------------------------------------------------------------------------


def test_an_app_without_a_language_is_not_searched_for_messages(project: Project) -> None:
    project.page.write_text('_(f"{x}")')
    assert project.build() == {}
    assert project.said == []


def test_a_file_declares_a_language_after_english(project: Project) -> None:
    project.write(ADD)
    project.write("", "ar")
    project.write("not a catalogue", ".#de")
    found = project.build()
    assert [(tag, found[tag].direction) for tag in found] == [
        ("en", "ltr"),
        ("ar", "rtl"),
        ("de", "ltr"),
    ]
    assert found["de"].shell.forms("", "Try again") == ("Erneut versuchen",)


def test_a_page_uses_the_translations(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    project.write(
        f'{ADD}{ITEMS}msgstr[0] "ein Eintrag"\nmsgstr[1] "{{n}} Einträge"\n\n'
        'msgctxt "state"\nmsgid "{label} is taken."\nmsgstr "{label} ist vergeben."'
    )
    monkeypatch.setattr(page_language, "_current", project.build()["de"])
    assert _("Add") == "Hinzufügen"
    assert [ngettext("{n} item", "{n} items", n) for n in (1, 2)] == [
        "ein Eintrag",
        "2 Einträge",
    ]
    assert localize("Saw is taken.") == "Saw ist vergeben."


def test_a_view_test_can_choose_how_numbers_are_written() -> None:
    with in_language("de"):
        assert format_number(1200.5) == "1.200,5"
    assert language() == ""


def test_the_build_says_what_is_missing(project: Project) -> None:
    project.write(ADD)
    project.build()
    (note,) = project.said
    assert "tiny in German lacks the translation of 5 messages" in note
    assert f"`wraft web translate {project.folder} de`" in note


def test_the_setting_alone_gives_the_shell_with_its_general_noun(project: Project) -> None:
    project.set('language = "de_ch"\nnoun = "Kasse"')
    (swiss,) = project.build().values()
    assert (swiss.tag, swiss.noun("Kasse").singular) == ("de-CH", "Dokument")
    (note,) = project.said
    assert 'its noun "Kasse"' in note
    assert "lacks the translation" not in note
    assert project.translate("de-CH").count('msgstr ""') == 4  # the header, and the noun

    project.write(noun("Kasse", "Kasse", "Kassen"), "de-CH")
    assert project.build()["de-CH"].noun("Kasse").singular == "Dokument"
    project.write(noun("Kasse", "Kasse", "Kassen", "f"), "de-CH")
    assert project.build()["de-CH"].noun("Kasse") == ("Kasse", "Kassen", "f")
    assert project.said == []


def test_english_does_not_use_a_german_noun(project: Project) -> None:
    project.set('language = "de"\nnoun = "Kasse"')
    project.write("", "en")
    assert project.build()["en"].noun("Kasse").plural == "documents"
    assert "wraft" not in project.translate("en")


def test_an_app_in_french_uses_the_singular_for_zero(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    project.set('language = "fr"')
    monkeypatch.setattr(page_language, "_current", project.build()["fr"])
    assert ngettext("{n} item", "{n} items", 0) == "0 item"


def test_an_app_in_polish_can_give_its_third_plural_form(project: Project) -> None:
    project.set('language = "pl"')
    text = project.translate("pl")
    assert f'{ITEMS}msgstr[0] ""\nmsgstr[1] ""\nmsgstr[2] ""' in text
    assert 'page.py\nmsgid "Add"' not in text


def test_a_regional_language_gets_what_it_lacks_from_the_general_one(project: Project) -> None:
    project.write(f'{ADD}{REMOVE}"{{title}} löschen?"')
    project.write(f'{REMOVE}"{{title}} entfernen?"', "de_CH")
    swiss = project.build()["de-CH"].app
    assert swiss.forms("", "Add") == ("Hinzufügen",)
    assert swiss.forms("", "Remove {title}?") == ("{title} entfernen?",)


def test_an_app_can_override_the_shell_with_another_plural_rule(project: Project) -> None:
    header = plural_forms("nplurals=3; plural=n == 0 ? 0 : n == 1 ? 1 : 2;")
    project.write(f'{header}{YOURS}"{{noun:Alle,f=Deine}} {{nouns}}"')
    german = project.build()["de"]
    assert german.shell.forms("", "Your {nouns}") == ("{noun:Alle,f=Deine} {nouns}",)
    assert german.shell.forms("", "{n} thing") == ("{n} Dinge", "{n} Ding", "{n} Dinge")
    assert german.app.messages == {}


@pytest.mark.parametrize(
    "entry",
    [
        f'#, fuzzy\n{REMOVE}"{{wrong}}"',
        '#~| msgid "Ad"\n#~ msgid "Add"\n#~ msgstr "Dazu"',
        'msgid "Add"\nmsgstr " "',
        'msgid "{n} item"\nmsgid_plural "{n} items of {x}"\nmsgstr[0] "a"\nmsgstr[1] "{x}"',
    ],
)
def test_fuzzy_obsolete_empty_and_outdated_entries_are_not_used(
    project: Project, entry: str
) -> None:
    project.write(entry)
    assert project.build()["de"].app.messages == {}


def test_a_file_from_a_windows_editor_works(project: Project) -> None:
    header = 'msgid ""\nmsgstr ""\n"PO-Revision-Date: today\\n"\n"Plural-Forms: nplurals=1; "\n'
    text = f'{header}"plural=0;\\n"\n\n{ADD}'
    project.write(text.replace("\n", "\r\n").encode("utf-8-sig"), "pt_BR")
    catalogue = project.build()["pt-BR"].app
    assert (catalogue.plural, catalogue.forms("", "Add")) == ("0", ("Hinzufügen",))


@pytest.mark.parametrize(
    "text, error",
    [
        ('msgid "Add"\nmsgstr Dazu', "line 2: expected a line such as"),
        ('msgid "Add"\nmsgstr "Dazu', "line 2: expected a line such as"),
        ('msgid "Add"\nmsgstr "Das "da" zu"', "line 2: .* Write a quote"),
        ('msgid "Add"\n\nmsgid "B"\nmsgstr ""', "line 3: expected msgstr"),
        ('msgid "Add"\n', "line 1: expected msgstr"),
        ('msgid "Add"\nmsgstr "a"\nmsgstr "b"', "line 3: expected msgid"),
        ('msgid "Add"\n# why\nmsgstr "a"', "line 1: missing msgstr"),
        ('"Add"', "line 1: "),
        (f"<<<<<<< HEAD\n{ADD}", "line 1: expected"),
        (ADD + ADD, "line 4: line 1 has the same message"),
        (f'{REMOVE}"{{titel}}"', r"line 1: .* unknown placeholder \{titel}. .* has \{title}"),
        (f'{REMOVE}"{{title.x}}"', "unknown placeholder"),
        (f'{REMOVE}"{{title[0]}}"', "unknown placeholder"),
        (f'{REMOVE}"{{title:d}}"', "unknown placeholder"),
        (f'{REMOVE}"{{title!x}}"', "unknown placeholder"),
        (f'{REMOVE}"{{title}} {{}}"', "unknown placeholder"),
        (f'{REMOVE}"{{title}} {{noun}}"', "unknown placeholder"),
        (f'{REMOVE}"{{title"', "malformed placeholder"),
        (f'{REMOVE}"Löschen?"', r"lacks the placeholder \{title}"),
        (f'{YOURS}"{{nouns:a,f=b}}"', "unknown placeholder"),
        (f'{YOURS}"{{noun:a,f={{x}}}}"', "is malformed"),
        (f'{YOURS}"{{noun:a,b}}"', "is malformed"),
        (f'{ITEMS}msgstr[0] "a"', "line 1: this message needs 2 plural forms"),
        (f'{ITEMS}msgstr[0] "a"\nmsgstr[1] "b"\nmsgstr[2] "c"', "line 5: .* 2 plural forms"),
        (f'{ITEMS}msgstr "a"', r"line 3: expected msgstr\[0]"),
        (plural_forms("nplurals=INTEGER; plural=EXPRESSION;"), "line 3: Plural-Forms"),
        (plural_forms("nplurals=2; plural=open(n);"), r"usually nplurals=2; plural=\(n != 1\);"),
        (plural_forms("nplurals=2; plural=n;"), "line 3: Plural-Forms"),
        (plural_forms("nplurals=2; plural=1/(n-5000)>1;"), "line 3: Plural-Forms"),
        (noun("list", "Liste", "Listen", "die"), "line 10: the gender must be one of m, f, n"),
        (ADD.encode("cp1252"), "save it as UTF-8"),
        (ADD.encode("utf-16"), "save it as UTF-8"),
    ],
)
def test_a_wrong_file_is_reported(project: Project, text: str | bytes, error: str) -> None:
    project.write(text)
    with pytest.raises(BuildError, match=rf"de\.po.*{error}"):
        project.build()


@pytest.mark.parametrize("name", ["german", "old", "messages", "de copy", "und"])
def test_a_file_must_be_named_after_a_language(project: Project, name: str) -> None:
    project.write("", name)
    with pytest.raises(BuildError, match=rf"{name}\.po: '{name}' is not a language"):
        project.build()


@pytest.mark.parametrize("name", ["deu", "ger", "german", "German", "Deutsch"])
def test_another_name_of_a_language_gets_its_tag(project: Project, name: str) -> None:
    with pytest.raises(BuildError, match=rf"'{name}' is not a language tag\. Use de$"):
        project.translate(name)
    assert "Language: fil" in project.translate("fil")


def test_a_language_has_one_file(project: Project) -> None:
    project.write("", "pt_BR")
    project.write("", "pt-BR")
    with pytest.raises(BuildError, match="are the same language"):
        project.build()


def test_a_language_is_named_in_itself() -> None:
    assert list(map(name_of, ["de", "es", "pt-BR", "en-XA"])) == [
        "Deutsch",
        "Español",
        "Português (Brasil)",
        "English (XA)",
    ]


def test_the_development_server_builds_until_the_translations_are_right(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    builds = []
    monkeypatch.setattr(dev_server, "build", lambda *_: builds.append(list(project.build())))
    monkeypatch.setattr(dev_server.DevSite, "_update", lambda _: None)
    site = dev_server.DevSite(project.folder, print)
    site.build()
    project.write("wrong")
    for code in "", "pass":
        project.page.write_text(code)
        with pytest.raises(BuildError):
            site.refresh()
    project.write(ADD)
    site.refresh()
    project.page.write_text(PAGE)
    site.refresh()
    (project.folder / "locales/de.po").unlink()
    site.refresh()
    assert builds == [[], ["en", "de"], []]


# --- wraft web translate --------------------------------------------------------------------------


def test_the_command_takes_an_app_or_languages_or_both(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    def run(*arguments: str) -> str:
        return CliRunner().invoke(web, ["translate", *arguments]).output

    assert "has no languages yet" in run(str(project.folder))
    assert "de.po was created" in run(str(project.folder), "de")
    monkeypatch.chdir(project.folder)
    assert "pt-BR.po was created" in run("pt_BR")
    assert run().count("is up to date") == 2
    assert "'german' is not a language" in run("fr", "german")
    assert "There is no app" in run("../typo", "fr")
    assert sorted(path.name for path in Path("locales").iterdir()) == ["de.po", "pt-BR.po"]


def test_only_a_language_that_is_not_shipped_lists_the_shell(project: Project) -> None:
    assert "wraft" not in project.translate("de")
    assert "wraft" not in project.translate("de-AT")
    assert f'{YOURS}""' in project.translate("it")
    assert "nplurals=2" in project.translate("fr")


def test_moving_code_does_not_change_the_file(project: Project) -> None:
    before = project.translate()
    project.page.write_text(f"\n\n{PAGE}")
    assert project.translate() == before


def test_an_update_keeps_what_a_translator_wrote(project: Project) -> None:
    header = '# By Ann, for PROJECT\n#\n# Thanks\nmsgid ""\nmsgstr ""\n"A: b\\n"\n"X-Tool: c\\n"\n'
    project.write(
        f'{header}\n# Checked\n{ADD}#, fuzzy\n{REMOVE}"{{wrong}}"\n\n'
        f'{ITEMS}msgstr[0] "eins"\nmsgstr[1] "zwei\\nZeilen"\n\n{YOURS}"Meine"\n\n# The end\n'
    )
    before = project.translate()
    assert before.startswith(header)
    assert f'\n{YOURS}"Meine"' in before
    assert before.endswith("# The end\n")

    project.page.write_text("")
    assert '#~ msgstr "Hinzufügen"' in project.translate()
    assert project.build()["de"].app.messages == {}

    project.page.write_text(PAGE)
    assert project.translate() == before
    assert "# Checked" in before
    assert "#, fuzzy" in before


def test_a_changed_plural_keeps_its_translation_for_review(project: Project) -> None:
    project.write(f'{ADD}{ITEMS}msgstr[0] "eins"\nmsgstr[1] "zwei"')
    project.page.write_text('ngettext("Add", "Adds", n)\nngettext("{n} item", "{n} things", n)')
    text = project.translate()
    assert "# Earlier translation: Hinzufügen" in text
    assert 'msgstr[1] "zwei"' in text
    assert project.build()["de"].app.messages == {}


def test_an_obsolete_translation_stays_next_to_a_newer_one(project: Project) -> None:
    project.write(f'{ADD}#~ msgid "Add"\n#~ msgstr "Dazu"')
    project.page.write_text("")
    project.translate()
    project.page.write_text(PAGE)
    text = project.translate()
    assert ADD in text
    assert '#~ msgstr "Dazu"' in text


def test_a_file_that_cannot_be_read_is_left_alone(project: Project) -> None:
    project.write(ADD + "oops")
    with pytest.raises(BuildError, match="line 4"):
        project.translate()
    assert (project.folder / "locales/de.po").read_text(encoding="utf-8") == ADD + "oops"


def test_a_failed_write_leaves_the_old_file(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(_: int) -> None:
        raise OSError(28, "No space left on device")

    project.write(ADD)
    monkeypatch.setattr("os.fsync", fail)
    with pytest.raises(BuildError, match="cannot be written: No space"):
        project.translate()
    (file,) = (project.folder / "locales").iterdir()
    assert file.read_text(encoding="utf-8") == ADD
