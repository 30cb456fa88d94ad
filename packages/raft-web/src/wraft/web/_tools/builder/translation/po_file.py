"""Reads a `.po` file strictly, and updates it without losing anything that was translated."""

from __future__ import annotations

import io
import os
import re
from collections.abc import Iterable, Iterator, Sequence
from gettext import c2py
from pathlib import Path
from typing import Final

from babel.messages import Catalog, Message
from babel.messages.plurals import get_plural
from babel.messages.pofile import PoFileError, PoFileParser, normalize, write_po

from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.translation.tags import locale_of

Key = tuple[str, str]
"""An entry's `msgctxt` ("" if it has none) and `msgid`."""

COUNTS: Final = range(1001)
"""Numbers that select every form of any real plural rule."""

_STRING: Final = re.compile(
    r'(?:(msgctxt|msgid|msgid_plural|msgstr(?:\[\d+])?) +)?"(?:[^"\\]|\\.)*"'
)
_PLURAL_HEADER: Final = re.compile(r'(msgstr +)?"(.*\\n)?Plural-Forms:', re.IGNORECASE)
_PLURAL_FORMS: Final = re.compile(r"\s*nplurals\s*=\s*([1-9])\s*;\s*plural\s*=([^;]+);?\s*")
_UNSAFE_DIVISION: Final = re.compile(r"[/%](?!\s*[1-9])")


def key_of(message: Message) -> Key:
    """Return what identifies an entry."""
    return message.context or "", as_forms(message.id)[0]


def as_forms(text: str | Sequence[str] | None) -> tuple[str, ...]:
    """Return a `msgid` or `msgstr` as a tuple, whether or not it has plural forms."""
    return (text or "",) if text is None or isinstance(text, str) else tuple(text)


def is_translated(message: Message) -> bool:
    """Whether an entry has any translation, even a fuzzy or incomplete one."""
    return any(form.strip() for form in as_forms(message.string))


class PoFile:
    """The translations into one language. A file that does not exist has none.

    :raises BuildError: the file cannot be read, or its syntax is wrong
    """

    def __init__(self, path: Path, tag: str) -> None:
        self.path = path
        self.tag = tag
        self.entries: dict[Key, Message] = {}
        self.obsolete: list[Message] = []
        self.plural_count, self.plural_rule = _usual_plural(tag)
        self._header: Message | None = None
        self._last_comments: list[str] = []
        try:
            text = path.read_text(encoding="utf-8-sig")
        except FileNotFoundError:
            return
        except UnicodeDecodeError:
            raise BuildError(f"{path} is not UTF-8 text: save it as UTF-8") from None
        except OSError as error:
            raise BuildError(f"{path} cannot be read: {error.strerror}") from None
        self._parse([line.strip() for line in text.split("\n")])

    def error(self, line: int | None, reason: str) -> BuildError:
        """Return an error about a line of this file."""
        return BuildError(f"{self.path}, line {line}: {reason}")

    def _parse(self, lines: list[str]) -> None:
        # Obsolete entries are parsed like the others, because Babel would drop their duplicates.
        # `#|` starts an earlier `msgid`, which other tools add as a hint.
        plain = ["" if re.match(r"#~?\|", s) else s.removeprefix("#~").lstrip() for s in lines]
        self._read_plural_forms(plain)
        end = self._check_syntax(plain)
        self._last_comments = list(filter(None, plain[end:]))
        parsed = _Entries([], self.plural_count)
        try:
            PoFileParser(parsed, abort_invalid=True).parse(plain[:end])
        except PoFileError as error:
            raise self.error(error.lineno + 1, str(error).rpartition(" on ")[0]) from None
        for message in parsed:
            key = key_of(message)
            if lines[(message.lineno or 1) - 1].startswith("#~"):
                self.obsolete.append(message)
            elif key == ("", "") and self._header is None:
                self._header = message
            elif (first := self.entries.setdefault(key, message)) is not message:
                raise self.error(
                    message.lineno, f"line {first.lineno} has the same message: remove one of them"
                )

    def _check_syntax(self, lines: Sequence[str]) -> int:
        """Reject what Babel would silently misread. Return the last line of the last entry."""
        expected, end = _successors("msgstr"), 0
        for number, line in enumerate(lines, 1):
            if not line or line.startswith("#"):
                continue
            if not (match := _STRING.fullmatch(line)):
                raise self.error(
                    number,
                    'expected a line such as msgstr "text". Write a quote within the text as \\"',
                )
            if keyword := match[1]:
                if keyword not in expected:
                    raise self.error(number, f"expected {' or '.join(expected)}, not {keyword}")
                if keyword == f"msgstr[{self.plural_count}]":
                    raise self.error(
                        number, f"{self.tag} has only {self.plural_count} plural forms in this file"
                    )
                expected = _successors(keyword)
            end = number
        if "msgctxt" not in expected:
            raise self.error(end, f"expected {' or '.join(expected)} after this line")
        return end

    def _read_plural_forms(self, lines: Sequence[str]) -> None:
        starts = (i for i, line in enumerate(lines) if _PLURAL_HEADER.match(line))
        if (start := next(starts, None)) is None:
            return
        # Tools wrap a long header, so it ends at `\n`, or else with the entry.
        joined = "\n".join(lines[start:]).replace('"\n"', "")
        header = re.split(r'\\n|"', re.split(r"(?i)Plural-Forms:", joined)[1])[0]
        match = _PLURAL_FORMS.fullmatch(header)
        if not match or not _is_plural_rule(match[2], int(match[1])):
            raise self.error(
                start + 1,
                f"Plural-Forms is not valid. For {self.tag}, it is usually "
                f"nplurals={self.plural_count}; plural={self.plural_rule};",
            )
        self.plural_count, self.plural_rule = int(match[1]), match[2].strip()

    def update(self, wanted: Iterable[Message], optional: Iterable[Message] = ()) -> str:
        """Write the result of `updated`, and return a line that says what is left to translate.

        :raises BuildError: the file cannot be written
        """
        is_new = not self.path.exists()
        has_changed = self._write(self.updated(wanted, optional))
        entries = PoFile(self.path, self.tag).entries.values()
        empty = sum(entry.fuzzy or not is_translated(entry) for entry in entries)
        outcome = "was created" if is_new else "was updated" if has_changed else "is up to date"
        return f"{self.path} {outcome}: {empty} of {len(entries)} entries are empty or fuzzy"

    def updated(self, wanted: Iterable[Message], optional: Iterable[Message] = ()) -> str:
        """Return the file's text, with an entry for each wanted message.

        Other translations become obsolete, and return if their message does.

        :param optional: messages that get no new entry, but whose translations stay in use
        """
        # An obsolete translation is better than an empty entry.
        old = [m for m in (*self.entries.values(), *self.obsolete) if is_translated(m)]
        old += [m for m in (*self.entries.values(), *self.obsolete) if _is_only_commented(m)]
        known = {key_of(message): message for message in reversed(old)}
        messages = {key_of(message): message for message in wanted}
        for message in optional:
            if key_of(message) in known:
                messages.setdefault(key_of(message), message)
        current = [_merged(message, known.get(key)) for key, message in messages.items()]
        unused = [m for m in old if key_of(m) not in messages or known[key_of(m)] is not m]
        obsolete = self._text([_merged(Message(m.id, context=m.context), m) for m in unused])
        parts = (
            self._header_text(),
            self._text(current),
            re.sub(r'(?m)^(?=msg|")', "#~ ", obsolete),
            "\n".join(self._last_comments),
        )
        return "".join(parts).rstrip("\n") + "\n"

    def _header_text(self) -> str:
        """Babel would add dates to the header, and drop the fields that it does not know."""
        header = self._header or Message(
            "",
            f"Language: {self.tag.replace('-', '_')}\n"
            "MIME-Version: 1.0\n"
            "Content-Type: text/plain; charset=UTF-8\n"
            "Content-Transfer-Encoding: 8bit\n"
            f"Plural-Forms: nplurals={self.plural_count}; plural={self.plural_rule};\n",
        )
        comments = "".join(f"# {comment}".rstrip() + "\n" for comment in header.user_comments)
        return f'{comments}msgid ""\nmsgstr {normalize(as_forms(header.string)[0], width=0)}\n\n'

    def _text(self, messages: list[Message]) -> str:
        output = io.BytesIO()
        write_po(output, _Entries(messages, self.plural_count), width=0, include_lineno=False)
        return output.getvalue().decode()

    def _write(self, text: str) -> bool:
        """Replace the file atomically, unless it already has this text. Return whether it did."""
        path = self.path.resolve()
        temporary = path.with_name(f".{path.name}.{os.getpid()}")
        try:
            if path.exists() and path.read_text(encoding="utf-8-sig") == text:
                return False
            path.parent.mkdir(exist_ok=True)
            try:
                with temporary.open("wb") as file:
                    file.write(text.encode())
                    file.flush()
                    os.fsync(file.fileno())
                temporary.replace(path)
            finally:
                temporary.unlink(missing_ok=True)
        except OSError as error:
            raise BuildError(f"{self.path} cannot be written: {error.strerror}") from None
        return True


class _Entries(Catalog):
    """Entries as a file lists them. A `Catalog` would merge duplicates and rewrite the header."""

    def __init__(self, messages: list[Message], plural_count: int) -> None:
        super().__init__()
        self.mime_headers = [("Plural-Forms", f"nplurals={plural_count}")]
        self._listed = messages

    def __setitem__(self, _id: object, message: Message) -> None:
        self._listed.append(message)

    def __iter__(self) -> Iterator[Message]:
        return iter(self._listed)


def _successors(keyword: str) -> tuple[str, ...]:
    match keyword:
        case "msgctxt":
            return ("msgid",)
        case "msgid":
            return "msgstr", "msgid_plural"
        case "msgid_plural":
            return ("msgstr[0]",)
        case "msgstr":
            return "msgid", "msgctxt"
    return "msgid", "msgctxt", f"msgstr[{int(keyword[len('msgstr[') : -1]) + 1}]"


def _usual_plural(tag: str) -> tuple[int, str]:
    """Return Babel's rule, but without the third form that Romance languages have for millions."""
    count, expression = get_plural(locale_of(tag))
    rule = c2py(expression)
    for simple in "(n != 1)", "(n > 1)":
        is_plural = c2py(simple)
        if all(rule(n) == (count - 1 if is_plural(n) else 0) for n in COUNTS) and count > 1:
            return 2, simple
    return count, expression


def _is_plural_rule(expression: str, count: int) -> bool:
    try:
        rule = c2py(expression)
    except ValueError, SyntaxError:
        return False
    return not _UNSAFE_DIVISION.search(expression) and all(0 <= rule(n) < count for n in COUNTS)


def _is_only_commented(message: Message) -> bool:
    return bool(message.user_comments) and not is_translated(message)


def _merged(message: Message, old: Message | None) -> Message:
    """Return a template's message with what a translator has written for it."""
    entry = message.clone()
    entry.flags = set()
    if old is None:
        return entry
    entry.user_comments = list(old.user_comments)
    if old.pluralizable != entry.pluralizable:
        entry.user_comments += [f"Earlier translation: {s}" for s in as_forms(old.string) if s]
        return entry
    entry.string = old.string
    # With a format flag, other tools would reject `{noun:…}` and a plural form without `{n}`.
    entry.flags = old.flags - {"python-format", "python-brace-format"}
    if old.id != entry.id:
        entry.flags.add("fuzzy")
    return entry
