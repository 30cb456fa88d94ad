"""The settings of a page, and what is refused."""

import json

import msgspec
import pytest

from wraft.web._shell.page.settings import Settings, site_json

PAGE = {"name": "counter", "entry": "counter:Page", "title": "counter"}


@pytest.mark.parametrize(
    "introducer",
    ["/v1", "/", "wss://introducer.example.org/v1", "ws://{hostname}:8001/v1", "ws://[::1]:8001"],
)
@pytest.mark.parametrize("host", ["a.example.org", "wraft0.localhost:8000", "[2001:db8::1]:8443"])
def test_allowed_settings_reach_the_page(introducer: str, host: str) -> None:
    text = site_json(introducer, [host], 5)
    known = msgspec.convert({**PAGE, **json.loads(text)}, Settings)
    assert (known.introducer, known.hosts, known.target_size) == (introducer, (host,), 5)


@pytest.mark.parametrize("url", ["/introducer-token", "https://a.example.org/token"])
def test_a_site_can_have_tokens_for_its_introducer(url: str) -> None:
    known = msgspec.convert(
        {**PAGE, **json.loads(site_json("/v1", (), 3, token_url=url))}, Settings
    )
    assert known.token_url == url
    with pytest.raises(ValueError, match=r"token_url: .* must be a path"):
        site_json("/v1", (), 3, token_url=url.replace("/", " "))


def test_a_site_has_one_keeper_or_three() -> None:
    three = ("/keeper/v1", "wss://b.example.org/keeper/v1", "wss://c.example.org/keeper/v1")
    site = json.loads(site_json("/v1", (), 3, keepers=three))
    known = msgspec.convert({**PAGE, **site}, Settings)
    assert known.keepers == three
    for keepers in three[:2], three[:1] * 3, ("https://a.example.org",):
        with pytest.raises(ValueError, match="keep"):
            site_json("/v1", (), 3, keepers=keepers)


@pytest.mark.parametrize(
    "introducer, host, size, sentence",
    [
        (
            "http://a.example.org/v1",
            "a",
            3,
            "introducer: .* must be a path, like /v1, or a URL that starts with wss:// or ws://",
        ),
        ("a.example.org", "a", 3, "introducer: "),
        ("wss://", "a", 3, "introducer: "),
        ("", "a", 3, "introducer: "),
        ([], "a", 3, "introducer: the list must have at least one address"),
        (["/v1", "a.example.org"], "a", 3, "introducer: 'a.example.org' must be a path"),
        (
            "/v1",
            "https://a.example.org",
            3,
            "hosts: .* must be a host name, with or without a port",
        ),
        ("/v1", "a.example.org/", 3, "hosts: "),
        ("/v1", "a b", 3, "hosts: "),
        ("/v1", "", 3, "hosts: "),
        ("/v1", "a", 2, "target_size: 2 must be an odd number"),
        ("/v1", "a", 0, "target_size: 0 must be an odd number"),
    ],
)
def test_wrong_settings_are_refused_by_the_builder_and_by_the_page(
    introducer: str | list[str], host: str, size: int, sentence: str
) -> None:
    with pytest.raises(ValueError, match=sentence):
        site_json(introducer, [host], size)
    site = {"introducer": introducer, "hosts": [host], "target_size": size}
    with pytest.raises(msgspec.ValidationError, match=sentence):
        msgspec.convert({**PAGE, **site}, Settings)


def test_a_setting_in_another_encoding_is_refused() -> None:
    with pytest.raises(ValueError, match=r"link: .* Save site\.json as UTF-8"):
        site_json(
            "/v1",
            (),
            link="https://example.org/café#{key}".encode("cp1252").decode(errors="replace"),
        )
