import pytest

from wraft.introducer import IceServers
from wraft.introducer._ice_servers import turn_password
from wraft.transport.common.settings import IceServer

URLS = ("turn:turn.example.org:3478?transport=udp", "turns:turn.example.org:5349")


def test_turn_credentials_name_their_expiry_and_member_and_are_renewed_in_time() -> None:
    servers = IceServers(turn_urls=URLS, turn_secret="north")
    username = "1003600:aaaaaaaaaaaaaaaa"
    credential = turn_password("north", username)
    assert servers.for_member("a" * 16, 1_000_000.5) == [
        IceServer(list(URLS), username, credential)
    ]
    assert servers.renew_every == 1800.0


def test_the_password_is_the_one_that_turn_servers_expect() -> None:
    # printf %s 1433895918:gergo | openssl dgst -sha1 -hmac logen -binary | base64
    assert turn_password("logen", "1433895918:gergo") == "+OYhbsW06WeDkELHvtVto/V4vBw="


@pytest.mark.parametrize(
    "wrong, error",
    [
        ({"turn_urls": URLS}, "turn_secret is missing"),
        ({"turn_secret": "north"}, "turn_urls is missing"),
        ({"turn_urls": ("example.org",), "turn_secret": "x"}, "turn_urls has 'example.org'"),
        ({"turn_urls": ("turn:",), "turn_secret": "x"}, "turn_urls has 'turn:'"),
        ({"stun_urls": ("http://stun.example.org",)}, "stun_urls has 'http:"),
        ({"stun_urls": "stun:a"}, "stun_urls is 'stun:a', but must be a tuple of addresses"),
        ({"stun_urls": (5,)}, "stun_urls has 5, but must have addresses like stun:example.org"),
        ({"stun_urls": ("stun://a.example:3478",)}, "stun_urls has 'stun:"),
        ({"stun_urls": ("stun:a.example:99999",)}, "stun_urls has 'stun:"),
        ({"turn_urls": ("turn:a?transport=x",), "turn_secret": "x"}, "turn_urls has 'turn:"),
        ({"turn_urls": URLS, "turn_secret": b"north"}, "turn_secret must be a string$"),
    ],
)
def test_wrong_settings_are_rejected(wrong: dict[str, object], error: str) -> None:
    with pytest.raises((TypeError, ValueError), match=f"^{error}"):
        IceServers(**wrong)  # type: ignore[arg-type]


def test_the_secret_is_not_in_the_representation() -> None:
    assert "north" not in repr(IceServers(turn_urls=URLS, turn_secret="north"))
