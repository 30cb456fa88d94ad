"""An app's state as a JSON file, which people can read, keep, and open as a new cluster.

    {"app": "todo", "release": 2, "state": {"todos": {...}, "name": "Shopping"}}

`state` has the fields of the State. If JSON cannot hold them exactly, or the State makes its own
snapshots, the file is opened from `snapshot` instead: the State's bytes in Base64. It never has the
cluster key, the members or the log. The file of a kept cluster also has `"kind": "kept"`; any other
file opens as a devices-only cluster, so that opening it never uploads private data.
`now`, `next_timer` and `timers` are those of the `Timeline`, and `people` has names and colours.
"""

from __future__ import annotations

import logging
import re
import unicodedata
from contextlib import suppress
from math import isfinite
from typing import Annotated, Any, Final

import msgspec

from wraft.core.host import MAX_METADATA_BYTES, Contents, Timeline, Timer
from wraft.core.interfaces import SizedState, SnapshotState
from wraft.core.unstable import (
    DEFAULT_QUOTA,
    Name,
    SchemaMismatch,
    StateDecoder,
    export_json,
    releases_of,
    require_acyclic,
    serializer_of,
)
from wraft.transport.common import JsonDecoder, Kind
from wraft.transport.common.decoding import JsonCount
from wraft.web._i18n import _, pgettext, without_isolates
from wraft.web._shell.storage.people import PERSON, Listing, people_in

_log = logging.getLogger("wraft.web")

MAX_FILE_BYTES: Final = 2 * DEFAULT_QUOTA
"""JSON is larger than its state. A still larger file, such as a video, could crash the page."""

_MAX_STATE_BYTES: Final = DEFAULT_QUOTA + DEFAULT_QUOTA // 16
"""The change that fills a state takes it beyond the quota, and its file must still open."""
_MAX_FILE_NAME: Final = 40  # characters
_ERROR_OFFSET: Final = re.compile(r"JSON is malformed: .*\(byte (\d+)\)")
_ERROR_PATH: Final = re.compile(r"`\$\.([^`]+)`$")

_MAX_QUOTED: Final = 100
"""How many characters of a file an error message quotes."""
_MAX_TIME: Final = 2**33  # in the year 2242


class BadFile(Exception):
    """A file cannot be opened. The message is meant for the user, and is in their language."""


class _File(msgspec.Struct, frozen=True, omit_defaults=True):
    app: str
    release: JsonCount
    kind: Kind = Kind.DEVICES
    now: Annotated[float, msgspec.Meta(ge=0, le=_MAX_TIME)] = 0.0
    next_timer: JsonCount = 1
    timers: dict[JsonCount, Timer] = {}
    people: dict[Name, Listing] = {}
    state: msgspec.Raw = msgspec.Raw()
    snapshot: bytes | None = None


def file_name(title: str) -> str:
    """Return a name made of the words of a title, in any script."""
    # Many scripts write vowels as combining marks, which `\w` does not match.
    marks = "".join(char for char in title if unicodedata.category(char).startswith("M"))
    name = "-".join(re.findall(rf"\w[\w{marks}]*", title))[:_MAX_FILE_NAME]
    # Translators: The name of a saved file that has no title.
    return (name or without_isolates(pgettext("file name", "data"))) + ".json"


def encode_file(app: str, contents: Contents, kind: Kind = Kind.DEVICES) -> str:
    """Return the text of a file. Raises what the State's `snapshot` raises."""
    state, timeline, metadata = contents
    # A malicious leader can set any numbers, but the file must open: it is the way to escape.
    now = timeline.now if 0 <= timeline.now <= _MAX_TIME else 0.0
    timers = {
        n: timer for n, timer in timeline.timers.items() if 0 < n < 2**52 and isfinite(timer.when)
    }
    next_timer = max(timeline.next_timer % 2**52, max(timers, default=0) + 1)
    head = app, releases_of(type(state)).number, kind, now, next_timer, timers, people_in(metadata)
    if isinstance(state, SnapshotState):
        file = _File(*head, snapshot=state.snapshot())
    elif fields := _exact_json(state):
        file = _File(*head, state=msgspec.Raw(fields))
    else:
        file = _File(*head, msgspec.Raw(export_json(state)), _exact_msgpack(state))
    return msgspec.json.format(msgspec.json.encode(file), indent=2).decode() + "\n"


def _exact_json(state: Any) -> bytes | None:
    """JSON has no infinite numbers, for example, and no tuples as keys."""
    require_acyclic(state)
    with suppress(TypeError, ValueError, msgspec.MsgspecError):
        fields = msgspec.json.encode(state)
        if JsonDecoder(type(state)).decode(fields) == state:
            return fields
    return None


def _exact_msgpack(state: Any) -> bytes | None:
    with suppress(TypeError, ValueError, OverflowError):  # A value may break its annotation.
        return msgspec.msgpack.encode(state)
    return None


def decode_file(text: str, app: str, empty: Any) -> Contents:
    """Parse a file's text, which is untrusted.

    :param empty: a new state of the app, which may be modified
    :raises BadFile: the file belongs to another app, or is damaged
    """
    file = _parse(text)
    if file.app != app:
        other = file.app[:_MAX_QUOTED]
        raise BadFile(_("This file belongs to another app, “{other}”. Open it there.", other=other))
    if file.release > releases_of(type(empty)).number:
        raise BadFile(_("A newer version of this page saved this file. Reload the page first."))
    if file.next_timer <= max(file.timers, default=0):
        raise BadFile(_damage("next_timer"))
    metadata = {person: msgspec.json.encode(entry) for person, entry in file.people.items()}
    is_too_large = len(msgspec.msgpack.encode(list(metadata.items()))) > MAX_METADATA_BYTES
    if is_too_large or not all(person.startswith(PERSON) for person in metadata):
        raise BadFile(_damage("people"))
    timeline = Timeline(now=file.now, next_timer=file.next_timer, timers=file.timers)
    try:
        return Contents(_decode_state(file, empty), timeline, metadata)
    except SchemaMismatch as error:
        _log.warning("a file does not fit the State: %s", error)  # advice for the app's author
        raise BadFile(
            _(
                "This file has data that does not fit this version of the page. "
                "If it was edited, open the original. Otherwise, tell the owner of the site."
            )
        ) from error
    except Exception as error:  # The app's `restore` may raise anything.
        _log.warning("a file is damaged: %s", error)
        found = _ERROR_PATH.search(str(error))
        raise BadFile(_damage(found[1] if found else "")) from error


def _damage(place: str) -> str:
    if not place:
        return _("This file is damaged.")
    # Translators: {place} is the name of a field in the file.
    return _("This file is damaged at “{place}”.", place=place[:_MAX_QUOTED])


def require_within_quota(state: Any) -> None:
    """Raise `BadFile` if a file's state is too large to start a cluster with."""
    size = state.state_size() if isinstance(state, SizedState) else len(serializer_of(state).save())
    if size > _MAX_STATE_BYTES:
        raise BadFile(_("This file is too large."))


def kind_of_file(text: str) -> Kind:
    """Return the kind of the cluster that saved a file. Raises `BadFile`."""
    return _parse(text).kind


def _parse(text: str) -> _File:
    if not text or text.isspace():
        raise BadFile(_("This file is empty."))
    try:
        file: _File = JsonDecoder(_File).decode(text)
    except msgspec.DecodeError as error:
        found = _ERROR_OFFSET.fullmatch(str(error))
        if found and text.lstrip().startswith("{"):
            before = text.encode()[: int(found[1])].decode(errors="ignore")
            line, column = before.count("\n") + 1, len(before) - before.rfind("\n")
            raise BadFile(
                _(
                    "This file has a mistake at or just before line {line}, column {column}.",
                    line=line,
                    column=column,
                )
            ) from None
        raise BadFile(
            _("This file was not saved by this page, or a part of it is missing.")
        ) from None
    return file


def _decode_state(file: _File, empty: Any) -> Any:
    if file.snapshot is not None and isinstance(empty, SnapshotState):
        empty.restore(file.snapshot)
        return empty
    decoder = StateDecoder(type(empty), releases_of(type(empty)).number)
    if file.snapshot is not None:
        return decoder.decode(file.snapshot, file.release)
    fields = decoder.fit(JsonDecoder(Any).decode(bytes(file.state)), file.release)
    state = JsonDecoder(type(empty)).decode(msgspec.json.encode(fields))
    serializer_of(state)  # JSON has larger integers than a snapshot, and time zones.
    return state
