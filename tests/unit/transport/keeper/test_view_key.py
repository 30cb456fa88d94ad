"""A view key comes from the cluster key, opens only the log, and is never taken for the other."""

import hmac

import pytest

from wraft.cli.options import hide_secrets
from wraft.transport.common import InvalidInvitationError, ViewKey
from wraft.transport.common.cluster_key import parse_invitation, room_id
from wraft.transport.keeper import view_key_of
from wraft.transport.keeper._sealing import signer_of
from wraft.transport.keeper.frames import room_of
from wraft.transport.keeper.native import NativePlatform

KEY = "0123456789abcdef" * 2
VIEW = ViewKey(bytes(range(16)), bytes(range(32)))
LINK = f"https://example.org/todo/?shared#{VIEW}/"


async def test_it_has_only_a_derived_secret_and_the_public_key() -> None:
    view = await view_key_of(KEY, NativePlatform())
    extracted = hmac.digest(bytes(32), bytes.fromhex(KEY), "sha256")  # RFC 5869
    assert view.secret == hmac.digest(extracted, b"wraft view secret 1\1", "sha256")[:16]
    assert view.public_key == (await signer_of(KEY, NativePlatform())).public_key


async def test_no_part_of_it_leads_to_the_room_of_the_members() -> None:
    view = await view_key_of(KEY, NativePlatform())
    known = view.secret + view.public_key
    rooms = {room_id(known[start : start + 16].hex()) for start in range(len(known) - 15)}
    assert room_id(KEY) not in {*rooms, room_of(view.public_key)}


@pytest.mark.parametrize("text", [str(VIEW), LINK, LINK.upper(), f"Look: <{LINK}>."])
def test_it_is_found_in_a_text(text: str) -> None:
    assert ViewKey.parse(text) == VIEW


@pytest.mark.parametrize("text", ["", KEY, str(VIEW)[:-1], str(VIEW).replace("viewa", "viewb")])
def test_a_damaged_one_is_refused(text: str) -> None:
    with pytest.raises(ValueError, match="view-only link is incomplete"):
        ViewKey.parse(text)


def test_no_part_of_it_is_taken_for_a_cluster_key() -> None:
    text = "view" + "a" * 80  # Also these are hexadecimal digits.
    for end in range(30, len(text) + 1):
        with pytest.raises(InvalidInvitationError, match="ask for an invite link"):
            parse_invitation(f"https://example.org/#{text[:end]}")


def test_it_reaches_no_log() -> None:
    assert hide_secrets(f"bad: {LINK}") == "bad: https://example.org/todo/?shared#<a secret>/"
    assert hide_secrets(str(VIEW)[:40]) == "<a secret>"
    assert repr(VIEW) == "ViewKey(...)"
