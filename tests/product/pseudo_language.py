"""A long, right-to-left language without Latin letters, in which an untranslated word stands out.

It can be read back, so the people and the oracle of the simulation still work in English.
"""

import re
from collections.abc import Iterable
from string import Formatter, ascii_lowercase, ascii_uppercase

from babel.messages import Message

from wraft.web._i18n.catalogue import NOUN_GENDER, NOUN_PLURAL, Catalogue
from wraft.web._i18n.language import Language
from wraft.web._tools.builder.project import App
from wraft.web._tools.builder.translation.extraction import app_messages, shell_messages

*_HEBREW, _FILLER = map(chr, range(ord("\N{HEBREW LETTER ALEF}"), ord("\N{HEBREW LETTER TAV}") + 1))
_ARABIC = map(chr, range(ord("\N{ARABIC LETTER HAMZA}"), ord("\N{ARABIC LETTER GHAIN}") + 1))
_LETTERS = dict(zip(ascii_lowercase + ascii_uppercase, [*_HEBREW, *_ARABIC], strict=True))
_ISOLATES = "\N{FIRST STRONG ISOLATE}\N{POP DIRECTIONAL ISOLATE}"

_ENCODE = str.maketrans(_LETTERS | {vowel: _LETTERS[vowel] + _FILLER for vowel in "aeiout"})
_DECODE = str.maketrans(
    {pseudo: latin for latin, pseudo in _LETTERS.items()} | dict.fromkeys(_FILLER + _ISOLATES)
)

_NOT_LANGUAGE = re.compile(
    r"item\d+x*|\b[A-Z]\b|\bbot\w*"  # what people type, and their names
    r"|\w+://\S+|example\.org|saved\.json|\bApp\b"  # addresses and titles
    r"|TodoMVC|todomvc-app-css|Sindre Sorhus|CC BY"  # the credits of todo
    r"|\b[0-9a-f]{4,}\b"  # ids
    r"|The library refuses|\bbloat\b|\bmeddle\b"  # what the simulated author adds
)


def encode(text: str) -> str:
    """Translate a text. It becomes about 40% longer, as it may in German or French."""
    return text.translate(_ENCODE)


def decode(text: str) -> str:
    return text.translate(_DECODE)


def untranslated_words(text: str) -> list[str]:
    return re.findall("[A-Za-z]+", _NOT_LANGUAGE.sub("", text))


def forms_of(message: Message) -> tuple[str, ...]:
    """Translate a message, apart from its placeholders."""
    texts = message.id if message.pluralizable else [message.id]
    return tuple(
        "".join(
            encode(literal).replace("{", "{{").replace("}", "}}")
            + ("" if name is None else f"{{{name}{':' * bool(spec)}{spec}}}")
            for literal, name, spec, _ in Formatter().parse(text)
        )
        + encode("s") * (message.context == NOUN_PLURAL)
        for text in texts
    )


def language_of(app: App) -> Language:
    """Return the translation of an app and the shell. Numbers are written as in English."""
    return Language("en", "rtl", _catalogue(shell_messages()), _catalogue(app_messages(app)))


def _catalogue(template: Iterable[Message]) -> Catalogue:
    messages: dict[str, dict[str, tuple[str, ...]]] = {}
    for message in template:
        if message.id and message.context != NOUN_GENDER:
            singular = message.id[0] if message.pluralizable else message.id
            messages.setdefault(message.context or "", {})[singular] = forms_of(message)
    return Catalogue(messages)
