"""An introducer that pretends to be the peer gets no connection."""

from collections.abc import Iterator

import pytest

from tests.browser.malicious_introducer import Body, MaliciousIntroducer
from tests.browser.transport.conftest import Window
from tests.browser.transport.impostor import USELESS_SDP, Impostor
from tools.harness.introducer import IntroducerProcess
from wraft.transport.common.framing import WHOLE_BYTE


@pytest.fixture
def impostor(windows: list[Window]) -> Iterator[Impostor]:
    """Pretends to be the second window."""
    impostor = Impostor(windows[1].node_id)
    yield impostor
    impostor.close()


@pytest.fixture
def malicious(introducer: IntroducerProcess, impostor: Impostor) -> Iterator[MaliciousIntroducer]:
    """Lets the impostor answer offers. The receivers get useless ones."""
    malicious = MaliciousIntroducer(introducer.url)

    def attack(sender: str, to: str, body: Body) -> Body:
        if body["kind"] != "offer":
            return body
        sdp = impostor.answer(body["sdp"])
        malicious.forge(to, sender, {**body, "kind": "answer", "sdp": sdp})
        return {**body, "sdp": USELESS_SDP}

    malicious.attack = attack
    yield malicious
    malicious.close()


def test_an_impostor_gets_no_connection(
    windows: list[Window], malicious: MaliciousIntroducer, key: str, impostor: Impostor
) -> None:
    one, two = windows[:2]
    for window in one, two:
        window.start_member(malicious, key)
    one.wait("member.has_event('NotAuthenticated')")
    one.wait("member.has_event('ConnectionFailed')")
    assert not one.get("member.has_event('PeerConnected')")
    assert impostor.received.empty()


def test_without_authentication_the_impostor_gets_a_connection(
    windows: list[Window], malicious: MaliciousIntroducer, key: str, impostor: Impostor
) -> None:
    """So the test above shows that authentication works, not that the impostor is broken."""
    one, two = windows[:2]
    one.open()
    one.run(
        "from wraft.transport.webrtc._signalling.signals import Authenticator\n"
        "verify = Authenticator.verify\n"
        "Authenticator.verify = lambda self, sender, body: True"
    )
    try:
        for window in one, two:
            window.start_member(malicious, key)
        one.wait_for_peers(two)
        assert one.get(f"member.transport.send({two.node_id!r}, b'a secret')")
        impostor.wait_for(WHOLE_BYTE + b"a secret")
        one.run("await member.transport.stop()")
    finally:
        one.run("Authenticator.verify = verify")
    assert two.get("member.peers") == []
