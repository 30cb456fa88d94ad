"""How a cluster's metadata and a saved file list people. See `wraft.web._shell.model.identity`."""

from collections.abc import Mapping
from contextlib import suppress
from typing import Final

import msgspec

from wraft.transport.common import JsonDecoder

PERSON: Final = "person:"
"""The prefix of a person's id, which is also the name of their entry in the metadata."""


class Listing(msgspec.Struct, frozen=True, array_like=True):
    """A person in the metadata."""

    name: str  # "" if they have not chosen one
    colour: int
    is_owner: bool


_decode_listing: Final = JsonDecoder(Listing).decode


def people_in(metadata: Mapping[str, bytes]) -> dict[str, Listing]:
    """Return the people that a cluster's metadata lists, by id."""
    people = {}
    for key, value in metadata.items():
        if key.startswith(PERSON):
            with suppress(msgspec.DecodeError):  # Any member can set metadata.
                people[key] = _decode_listing(value)
    return people
