"""Cluster keys, and the texts that users paste."""

import hashlib

import pytest

from wraft.transport.common import Durability, InvalidInvitationError, Kind, cluster_name, new_key
from wraft.transport.common.cluster_key import (
    durability_of,
    is_key,
    key_bytes,
    kind_of,
    parse_invitation,
    parse_keys,
    room_id,
)

KEY = "0123456789abcdef0123456789abcdef"


@pytest.mark.parametrize(
    "durability,kind,firsts",
    [
        ("disk", "devices", "0123"),
        ("disk", "kept", "4567"),
        ("browser", "devices", "89ab"),
        ("browser", "kept", "cdef"),
    ],
)
def test_the_first_digit_has_the_durability_and_the_kind(
    durability: str, kind: str, firsts: str
) -> None:
    keys = {new_key(Durability(durability), Kind(kind)) for _ in range(500)}
    assert len(keys) == 500
    assert all(map(is_key, keys))
    assert {key[0] for key in keys} == set(firsts)
    for first in firsts + firsts.upper():
        assert durability_of(first + KEY[1:]) == durability
        assert kind_of(first + KEY[1:]) == kind


@pytest.mark.parametrize("firsts", ["04", "40", "45"])
def test_a_kept_key_cannot_be_one_of_two(firsts: str) -> None:
    with pytest.raises(InvalidInvitationError, match="restore it with only the new key"):
        parse_keys("\n".join(first + KEY[1:] for first in firsts))


def test_the_names_of_a_cluster_are_hashes_of_its_key() -> None:
    assert room_id(KEY) == hashlib.sha256(b"raft room " + bytes.fromhex(KEY)).hexdigest()
    assert cluster_name(KEY) == room_id(KEY)[:16]


@pytest.mark.parametrize("text", ["", KEY[:-1], KEY + "0", f"{KEY}\n", "g" * 32])
def test_anything_else_is_no_key(text: str) -> None:
    assert not is_key(text)
    for use in durability_of, kind_of, key_bytes:
        with pytest.raises(ValueError, match="not a cluster key: a key has 32"):
            use(text)


def test_capital_letters_are_accepted_only_from_users() -> None:
    assert is_key(KEY.upper())
    with pytest.raises(ValueError, match="lower-case"):
        key_bytes(KEY.upper())


@pytest.mark.parametrize(
    "text",
    [
        KEY,
        KEY.upper(),
        f"  {KEY}\n",
        f"#{KEY}",
        f"http://wraft1.localhost:8000/todo/#{KEY}/",
        f"https://example.org/todo/#{KEY}/active",
        f"Join us: <http://wraft1.localhost:8000/todo/#{KEY}/>.",
        f"http://a/?shared%23{KEY}%2F",
        f"http://a/?shared%2523{KEY}/",
        f"http://a/#{KEY}/ http://b/#{KEY}/",
    ],
)
def test_the_key_is_found_in_a_link_or_a_text(text: str) -> None:
    assert parse_invitation(text) == KEY


@pytest.mark.parametrize(
    "text,sentence",
    [
        ("", "Enter the cluster key"),
        ("  ", "Enter the cluster key"),
        ("hello", "neither a cluster key nor an invite link"),
        (KEY[:-1], "neither"),
        (f"http://a/?shared%23{KEY[:-2]}", "neither"),
        ("http://wraft1.localhost:8000/todo/", "neither"),
        (f"{KEY} {KEY[::-1]}", "more than one"),
    ],
)
def test_a_text_without_exactly_one_key_is_rejected(text: str, sentence: str) -> None:
    with pytest.raises(InvalidInvitationError, match=sentence):
        parse_invitation(text)
