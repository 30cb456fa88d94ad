"""The links of the other pages, and the introducer's URL."""

import pytest

from wraft.web._shell.page.urls import PageAddress, introducer_urls, other_links

KEY = "0123456789abcdef0123456789abcdef"
DEMO = ("wraft0.localhost:8000", "wraft1.localhost:8000", "wraft2.localhost:8000")
HERE = PageAddress("http:", "wraft1.localhost", "8000", "/todo/")


def test_the_sites_other_hosts_have_a_link_each() -> None:
    assert other_links(HERE, DEMO, KEY) == {
        "wraft0.localhost:8000": f"http://wraft0.localhost:8000/todo/?shared#{KEY}/",
        "wraft2.localhost:8000": f"http://wraft2.localhost:8000/todo/?shared#{KEY}/",
    }


def test_the_default_port_is_that_of_the_page() -> None:
    address = PageAddress("http:", "a.localhost", "8123", "/todo/")
    links = other_links(address, ("a.localhost", "b.localhost"), KEY)
    assert list(links) == ["b.localhost:8123"]


def test_links_keep_https_and_omit_its_default_port() -> None:
    address = PageAddress("https:", "a.example.org", "", "/apps/todo/")
    hosts = ("a.example.org:443", "B.example.org", "c.example.org:8443")
    assert list(other_links(address, hosts, KEY).values()) == [
        f"https://b.example.org/apps/todo/?shared#{KEY}/",
        f"https://c.example.org:8443/apps/todo/?shared#{KEY}/",
    ]


@pytest.mark.parametrize(
    "address",
    [
        PageAddress("http:", "localhost", "8000", "/todo/"),
        PageAddress("http:", "wraft1.localhost", "8001", "/todo/"),
        PageAddress("http:", "192.0.2.7", "8000", "/todo/"),
    ],
)
def test_on_an_unknown_host_there_are_no_other_links(address: PageAddress) -> None:
    assert other_links(address, DEMO, KEY) == {}


@pytest.mark.parametrize(
    "template, address, expected",
    [
        ("ws://{hostname}:9000/v1", HERE, "ws://wraft1.localhost:9000/v1"),
        ("wss://intro.example.org/v1", HERE, "wss://intro.example.org/v1"),
        ("/v1", HERE, "ws://wraft1.localhost:8000/v1"),
        ("./v1", HERE, "ws://wraft1.localhost:8000/v1"),
        ("./v1", HERE._replace(path="/a/todo/"), "ws://wraft1.localhost:8000/a/v1"),
        ("./v1", HERE._replace(path="/a/todo/index.html"), "ws://wraft1.localhost:8000/a/v1"),
        ("/v1", HERE._replace(path="/a/todo/"), "ws://wraft1.localhost:8000/v1"),
        ("/v1", PageAddress("https:", "a.example.org", "", "/todo/"), "wss://a.example.org/v1"),
    ],
)
def test_the_introducers_url_is_made_from_the_sites_setting(
    template: str, address: PageAddress, expected: str
) -> None:
    assert introducer_urls(template, address) == (expected,)


def test_a_site_can_have_several_introducers() -> None:
    here = "ws://wraft1.localhost:8000/v1"
    assert introducer_urls(["/v1", "wss://b.example/v1", here], HERE) == (
        here,
        "wss://b.example/v1",
    )
