"""Commands that were written for another release than the one that applies them.

Each batch, queued command and timer has a *version*: the number of the release that it was written
for. It keeps its original bytes, and passes through the State's `migrate_command` only when it is
applied or shown, so it can never be converted twice.

No release can convert the commands of a later one. A program that is ahead of its cluster therefore
proposes a command in the cluster's version if it means the same there, and otherwise holds it back.
"""

import logging
from collections.abc import Callable, Collection
from contextlib import suppress
from functools import cache, cached_property
from typing import Any, Final

from wraft.core._commands import Codec, changed_defaults, relies_on_changed_default
from wraft.core._release.catalog import releases_of
from wraft.core._values.annotations import type_or_any
from wraft.core._values.cycles import encode
from wraft.core._values.isolation import isolated
from wraft.core._values.schema import decode_builtins
from wraft.core._wire.decoding import MsgpackDecoder, is_too_deep, may_be_deep
from wraft.core.errors import StateFailed

_log = logging.getLogger("wraft.core")
_decode_any: Final = MsgpackDecoder(Any).decode
_MAX_DEPTH_WITH_STRUCT_KEYS: Final = 32

DROPPED: Final = b""
"""Replaces a command that cannot be converted, or that a leader has refused for lack of space. No
release can decode it."""


class Converter:
    """Converts commands for the State class `kind`, whose release has the number `version`."""

    def __init__(self, kind: type, version: int) -> None:
        self.version = version
        self.may_nest = may_be_deep(type_or_any(kind))
        """Whether its commands are subject to `NestingLimit`."""
        self._kind = kind
        hook = getattr(kind, "migrate_command", None)
        self._hook = None if hook is None else isolated(kind, hook)
        self._has_logged = False
        self._codec_of: Callable[[int], Codec | None] = cache(self._load_codec)
        self._has_other_defaults = cache(self._compare_defaults)

    def convert(self, data: bytes, version: int) -> bytes:
        """Return a command of `version` in this release's form, or `DROPPED`.

        :param version: 0 stands for this release
        :raises StateFailed: the hook has failed in a way that other members may not see
        """
        if version > self.version or data == DROPPED:
            return DROPPED
        if self._hook is None or version in (0, self.version):
            return data
        try:
            command = self._hook(_decode_for_hook(data), version)
            return DROPPED if command is None else _encode_converted(command)
        except (MemoryError, RecursionError, SystemExit) as error:
            raise StateFailed(f"migrate_command raised {error!r}") from error
        except Exception:  # noqa: BLE001 - the user's code, which fails on every member
            if not self._has_logged:  # Otherwise a client could flood the log.
                self._has_logged = True
                _log.exception("migrate_command has failed, so a command is dropped")
            return DROPPED

    def are_unchanged_since(self, version: int, commands: Collection[bytes]) -> bool:
        """Whether these commands of this release mean the same in all since `version`."""
        with suppress(Exception):  # The user's hook need not expect a command in the new form.
            return all(self._fit(number, commands) for number in range(version, self.version))
        return False

    def _fit(self, version: int, commands: Collection[bytes]) -> bool:
        hook = self._hook
        if hook is not None and any(
            hook(_decode_for_hook(data), version) != _decode_for_hook(data) for data in commands
        ):
            return False
        if (codec := self._codec_of(version)) is None:
            return True  # The cluster refuses what it cannot decode.
        theirs = codec.commands.decode_all(commands)
        if not self._has_other_defaults(version):
            return True
        ours = self._own_codec.commands.decode_all(commands)
        return not any(
            map(
                relies_on_changed_default,
                commands,
                map(type, ours),
                map(type, theirs),
                strict=False,
            )
        )

    def _compare_defaults(self, version: int) -> bool:
        codec = self._codec_of(version)
        return bool(codec and changed_defaults(self._own_codec.defaults, codec.defaults))

    @cached_property
    def _own_codec(self) -> Codec:
        return Codec(self._kind())

    def _load_codec(self, version: int) -> Codec | None:
        releases = releases_of(self._kind)
        found = [release for release in releases.all if release.number == version]
        return Codec(releases.load(found[-1])) if found else None


def _encode_converted(command: Any) -> bytes:
    """Encode the result of `migrate_command`.

    :raises ValueError: keys were edited to be equal, so decoding would keep only one of them
    """
    data = encode(command)
    if len(encode(_decode_for_hook(data))) < len(data):
        raise ValueError("it has made two keys of a dict equal: merge or remove them there")
    return data


def _decode_for_hook(data: bytes) -> Any:
    # Structs as keys need recursion, and the free stack must not decide what a command does.
    if is_too_deep(data, _MAX_DEPTH_WITH_STRUCT_KEYS):
        return _decode_any(data)
    return decode_builtins(data)
