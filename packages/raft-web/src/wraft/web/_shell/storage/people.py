"""How a cluster's metadata and a saved file list people. See `wraft.web._shell.model.identity`."""

from collections.abc import Mapping
from contextlib import suppress
from typing import Final

import msgspec

from wraft.core.host import MAX_METADATA_BYTES, MAX_NAME
from wraft.transport.common import JsonDecoder

PERSON: Final = "person:"
"""The prefix of a person's id, which is also the name of their entry in the metadata."""


class Listing(msgspec.Struct, frozen=True, array_like=True):
    """A person in the metadata."""

    name: str
    colour: int


_decode_listing: Final = JsonDecoder(Listing).decode
_RESERVED_BYTES: Final = 4096  # for the entries that a new link and its keepers add


def people_in(metadata: Mapping[str, bytes]) -> dict[str, Listing]:
    """Return the people that a cluster's metadata lists, by id.

    Any member can set metadata, so the result is limited to what a new cluster can start with.
    """
    people = {}
    space = MAX_METADATA_BYTES - _RESERVED_BYTES
    for key, value in metadata.items():
        if key.startswith(PERSON) and len(key) <= MAX_NAME:
            with suppress(msgspec.DecodeError):
                listing = _decode_listing(value)
                size = len(msgspec.msgpack.encode((key, msgspec.json.encode(listing))))
                if size <= space:
                    people[key] = listing
                    space = space - size
    return people
