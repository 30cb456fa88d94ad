import pytest
from hypothesis import given
from hypothesis import strategies as st

from wraft.introducer._client_address import ClientAddresses


def find(peer: str, *forwarded: str) -> str | None:
    return ClientAddresses(["10.0.0.0/8", "2001:db8:f::/48"]).find(peer, forwarded)


@pytest.mark.parametrize(
    "peer, address",
    [
        ("192.0.2.1", "192.0.2.1"),
        ("::ffff:192.0.2.1", "192.0.2.1"),
        ("2001:db8:1:2:3:4:5:6", "2001:db8:1::/56"),
        ("fe80::1%eth0", "fe80::/56"),
        ("127.0.0.1", None),
        ("::1", None),
    ],
)
def test_a_client_counts_by_its_ipv4_address_or_ipv6_network(
    peer: str, address: str | None
) -> None:
    assert find(peer) == address


@pytest.mark.parametrize(
    "peer, forwarded, address",
    [
        ("10.1.1.1", ["192.0.2.1"], "192.0.2.1"),
        ("2001:db8:f::7", ["[2001:db8:1:2::9]:4711"], "2001:db8:1::/56"),
        ("10.1.1.1", ["192.0.2.1:4711"], "192.0.2.1"),
        ("10.1.1.1", ["198.51.100.7, 192.0.2.1, 10.2.2.2"], "192.0.2.1"),
        ("10.1.1.1", ["198.51.100.7", "192.0.2.1"], "192.0.2.1"),
        ("10.1.1.1", ["10.3.3.3, 10.2.2.2"], "10.3.3.3"),
        ("", ["192.0.2.1"], "192.0.2.1"),
    ],
)
def test_a_trusted_proxy_tells_the_address_of_its_client(
    peer: str, forwarded: list[str], address: str
) -> None:
    assert find(peer, *forwarded) == address


def test_others_cannot_choose_their_address() -> None:
    assert find("192.0.2.1", "198.51.100.7") == "192.0.2.1"
    assert find("10.1.1.1", "198.51.100.7, nonsense, 192.0.2.1") == "192.0.2.1"


def test_a_client_has_no_limits_if_its_proxy_sends_no_header() -> None:
    assert find("10.1.1.1") is None


@pytest.mark.parametrize(
    "forwarded", ["", "unknown", "_hidden", "192.0.2.1, unknown", "192.0.2.1.7, 10.2.2.2", "for="]
)
@pytest.mark.parametrize("peer", ["10.1.1.1", ""])
def test_all_clients_with_a_malformed_header_share_the_limits_of_one_address(
    forwarded: str, peer: str
) -> None:
    assert find(peer, forwarded) == "unknown"


words = st.sampled_from(["for=", '"', "[", "]", ",", ";", "%", ":", "::1", "10.1.1.1", "192.0.2.1"])
headers = st.lists(st.one_of(st.text(), st.lists(words).map("".join)))


@pytest.mark.slow
@given(headers)
def test_no_client_can_change_what_the_last_proxy_adds(forged: list[str]) -> None:
    last = "192.0.2.1"
    for forwarded in [*forged, last], [", ".join([*forged, last])]:
        assert find("10.1.1.1", *forwarded) == "192.0.2.1"
    find("10.1.1.1", *forged)
