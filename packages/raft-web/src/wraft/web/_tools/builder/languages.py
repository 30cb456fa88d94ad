"""An app's languages: what its pages download, and the `.po` files that this is made from."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Sequence
from functools import reduce
from gettext import c2py
from pathlib import Path
from typing import Final

from babel.messages import Catalog, Message

from wraft.web._i18n.catalogue import NOUN, NOUN_GENDER, NOUN_PLURAL, Catalogue
from wraft.web._i18n.language import DEFAULT_NOUN, Language
from wraft.web._tools.builder import BuildError, Say
from wraft.web._tools.builder.project import LOCALES, App, translation_files
from wraft.web._tools.builder.translation.checks import problem_in
from wraft.web._tools.builder.translation.extraction import (
    WEB,
    app_messages,
    app_sources,
    shell_messages,
)
from wraft.web._tools.builder.translation.po_file import (
    COUNTS,
    PoFile,
    as_forms,
    is_translated,
    key_of,
)
from wraft.web._tools.builder.translation.state_messages import typed_placeholders
from wraft.web._tools.builder.translation.tags import base_of, locale_of, parse_tag, without_region

__all__ = ["SHELL_LOCALES", "languages_of", "name_of", "shell_messages", "update_translations"]

SHELL_LOCALES: Final = WEB / "_locales"

_ENGLISH: Final = "en"
_SHELL: Final = "wraft"
"""In an app's file, the `msgctxt` of the shell's messages, and the prefix of their own."""
_NOUN_CONTEXTS: Final = (NOUN, NOUN_PLURAL, NOUN_GENDER)
_GENDERS: Final = {"de": ("m", "f", "n"), "es": ("m", "f"), "fr": ("m", "f", "mv", "fv")}
"""Those that the shell's translations distinguish."""


def languages_of(app: App, say: Say) -> list[Language]:
    """Return the languages that an app declares, its own first, and say what they lack.

    :raises BuildError: a `.po` file is wrong, or a message cannot be translated
    """
    if not (app.language or translation_files(app.folder)):
        return []
    translations = _Translations(app)
    languages = [translations.language(tag) for tag in translations.files]
    for language in languages:
        for note in translations.notes(language):
            command = f"wraft web translate {shlex.quote(str(app.folder))} {language.tag}"
            file = translations.files[language.tag].path.relative_to(app.folder).as_posix()
            say(f"note: {note}. Run `{command}`, then fill in {file}")
    return languages


def name_of(tag: str) -> str:
    """Return a language's name in that language, such as "Deutsch"."""
    locale = locale_of(tag)
    name = locale.display_name or tag
    if locale.territory is None and tag != without_region(tag):
        name += f" ({tag.rpartition('-')[2]})"
    return name[0].title() + name[1:]


def update_translations(app: App, tags: Sequence[str], say: Say) -> None:
    """Create or update the `.po` files of these languages, or else of all that the app declares.

    :raises BuildError: there is no language, or a file cannot be read or written
    """
    tags = [parse_tag(tag, "LANGUAGE") for tag in tags]
    if not (tags or app.language or translation_files(app.folder)):
        raise BuildError(f"{app.name} has no languages yet. Name one: wraft web translate . de")
    translations = _Translations(app, tags)
    everything = [*translations.own, *_in_shell_context(shell_messages())]
    for tag in dict.fromkeys(tags or translations.files):
        file = translations.files[tag]
        if tags or file.path.exists() or translations.needed(tag):
            say(file.update(translations.offered(tag), everything))


class _Translations:
    """An app's messages, and the file of each of its languages, even if that does not exist."""

    def __init__(self, app: App, new_tags: Iterable[str] = ()) -> None:
        self._app = app
        setting = f"{app.folder}/pyproject.toml"
        self._source = parse_tag(app.language, setting) if app.language else _ENGLISH
        paths: dict[str, Path] = {}
        for path in translation_files(app.folder):
            tag = parse_tag(path.stem, path)
            if (other := paths.setdefault(tag, path)) != path:
                raise BuildError(f"{other} and {path} are the same language: merge them")
        self.files = {
            tag: PoFile(paths.get(tag, app.folder / LOCALES / f"{tag}.po"), tag)
            for tag in dict.fromkeys([self._source, *sorted(paths), *new_tags])
        }
        self.own = [message for message in app_messages(app) if message.id]
        self._typed = typed_placeholders(app_sources(app))

    def language(self, tag: str) -> Language:
        """A regional language gets what it lacks from the general one."""
        tags = dict.fromkeys([without_region(tag), tag])
        files = [self.files[name] for name in tags if name in self.files]
        shipped = PoFile(SHELL_LOCALES / f"{base_of(tag)}.po", base_of(tag))
        shell = [shell_catalogue(shipped)]
        if base_of(tag) == _ENGLISH != base_of(self._source):
            # The app's noun is not English, so it must not be used as it is.
            nouns = {NOUN: DEFAULT_NOUN, NOUN_PLURAL: f"{DEFAULT_NOUN}s"}
            shell.append(Catalogue({key: {DEFAULT_NOUN: (word,)} for key, word in nouns.items()}))
        own = []
        if base_of(tag) == base_of(self._source) and self.files[tag].plural_rule == "(n > 1)":
            # For 0, `ngettext` would choose the plural, as in English.
            plurals = {key_of(m)[1]: as_forms(m.id) for m in self.own if m.pluralizable}
            own.append(Catalogue({"": plurals}, "n > 1"))
        for file in files:
            entries = file.entries.values()
            overrides = [_without_shell_context(entry) for entry in entries if _is_shell(entry)]
            if overrides:
                shell.append(_catalogue(file, overrides, shell_messages(), is_shell=True))
            others = [entry for entry in entries if not _is_shell(entry)]
            own.append(_catalogue(file, others, self.own, is_shell=False))
        app = reduce(_overlaid, own)
        if not all(app.forms(context, self._app.noun) for context in _noun_contexts(tag)):
            app.messages.pop(NOUN, None)  # Other words would not agree with it.
        is_rtl = locale_of(tag).text_direction == "rtl"
        # From right to left, an untranslated text must be told from its values, too.
        typed = {text: names for text, names in self._typed.items() if names or is_rtl}
        if base_of(tag) == _ENGLISH == base_of(self._source):
            typed = {}  # Python's notation will do, and the page needs no download.
        return Language(tag, "rtl" if is_rtl else "ltr", reduce(_overlaid, shell), app, typed)

    def offered(self, tag: str) -> list[Message]:
        """Return the messages that a language's file lists."""
        own = self.own
        if tag == self._source:  # `ngettext` itself has only two forms.
            has_more_forms = self.files[tag].plural_count > 2
            own = [
                m for m in own if m.context in _NOUN_CONTEXTS or (m.pluralizable and has_more_forms)
            ]
        is_shipped = base_of(tag) == _ENGLISH or (SHELL_LOCALES / f"{base_of(tag)}.po").is_file()
        return own if is_shipped else [*own, *_in_shell_context(shell_messages())]

    def needed(self, tag: str) -> list[Message]:
        """Return those without which a page shows another language, or the general noun."""
        is_own = base_of(tag) == base_of(self._source)
        if is_own and base_of(tag) == _ENGLISH:
            return []
        unneeded = {f"{_SHELL}: {NOUN_GENDER}", *_NOUN_CONTEXTS} - {*_noun_contexts(tag)}
        offered = self.offered(self._source if is_own else tag)
        return [message for message in offered if message.context not in unneeded]

    def notes(self, language: Language) -> list[str]:
        """Return what a language lacks."""
        missing = [m for m in self.needed(language.tag) if not _has(language, m)]
        name = f"{self._app.name} in {locale_of(language.tag).english_name}"
        notes = []
        if count := sum(message.context not in _NOUN_CONTEXTS for message in missing):
            notes.append(f"{name} lacks the translation of {count} message{'s' * (count > 1)}")
        if count < len(missing):
            notes.append(
                f'{name} uses a general word instead of its noun "{self._app.noun}", whose forms '
                "are missing"
            )
        return ["; ".join(notes)] if notes else []


def shell_catalogue(file: PoFile) -> Catalogue:
    """Return the translations in one of the shell's own files.

    :raises BuildError: one is wrong
    """
    return _catalogue(file, file.entries.values(), shell_messages(), is_shell=True)


def _catalogue(
    file: PoFile, entries: Iterable[Message], template: Iterable[Message], *, is_shell: bool
) -> Catalogue:
    ids = {key_of(message): message.id for message in template}
    messages: dict[str, dict[str, tuple[str, ...]]] = {}
    for entry in entries:
        context, text = key = key_of(entry)
        # If the plural has changed in the code, the entry may use values that are gone.
        if entry.fuzzy or not is_translated(entry) or ids.get(key, entry.id) != entry.id:
            continue
        if problem := problem_in(entry, is_shell=is_shell):
            raise file.error(entry.lineno, problem)
        genders = _GENDERS.get(base_of(file.tag))
        if context == NOUN_GENDER and genders and entry.string not in genders:
            raise file.error(entry.lineno, f"the gender must be one of {', '.join(genders)}")
        messages.setdefault(context, {})[text] = as_forms(entry.string)
    return Catalogue(messages, file.plural_rule)


def _overlaid(lower: Catalogue, upper: Catalogue) -> Catalogue:
    """Combine two catalogues. The lower one's plural forms are reordered for the upper rule."""
    lower_rule, upper_rule = c2py(lower.plural), c2py(upper.plural)
    indexes = {upper_rule(n): lower_rule(n) for n in reversed(COUNTS)}
    order = [indexes.get(index, -1) for index in range(max(indexes) + 1)]
    messages = {
        context: {
            text: tuple(forms[index] for index in order) if len(forms) > 1 else forms
            for text, forms in texts.items()
        }
        for context, texts in lower.messages.items()
    }
    for context, texts in upper.messages.items():
        messages.setdefault(context, {}).update(texts)
    return Catalogue(messages, upper.plural)


def _noun_contexts(tag: str) -> tuple[str, ...]:
    """Return the entries that a noun needs. We know the genders of only some languages."""
    return _NOUN_CONTEXTS if base_of(tag) in _GENDERS else (NOUN, NOUN_PLURAL)


def _has(language: Language, message: Message) -> bool:
    if _is_shell(message):
        return bool(language.shell.forms(*key_of(_without_shell_context(message))))
    return bool(language.app.forms(*key_of(message)))


def _is_shell(message: Message) -> bool:
    return (message.context or "").partition(": ")[0] == _SHELL


def _in_shell_context(template: Catalog) -> list[Message]:
    """Return the shell's messages as an app's file has them."""
    return [
        Message(
            message.id,
            auto_comments=message.auto_comments,
            context=f"{_SHELL}: {message.context}" if message.context else _SHELL,
        )
        for message in template
        if message.id
    ]


def _without_shell_context(message: Message) -> Message:
    plain = message.clone()
    plain.context = (message.context or "").partition(": ")[2] or None
    return plain
