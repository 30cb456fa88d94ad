"""Windows and processes meet at an MQTT broker."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.browser.site import Site
from tests.browser.transport.conftest import Window
from tests.conformance import introducer_sockets
from tests.conformance.introducer_sockets import SocketConformance
from tools.harness.mosquitto import Mosquitto

pytestmark = pytest.mark.nightly

SUITE = """
import sys
from pathlib import Path

sys.path.insert(0, "/tmp")
Path("/tmp/introducer_sockets.py").write_text({source!r})

from introducer_sockets import SocketConformance
from wraft.transport.webrtc._browser.mqtt import open_broker_socket

class Suite(SocketConformance):
    def open_socket(self, cluster_key, owner):
        return open_broker_socket({url!r}, cluster_key, owner)

await Suite().{test}()
"""


@pytest.mark.parametrize(
    "test", [name for name in dir(SocketConformance) if name.startswith("test_")]
)
def test_conformance(windows: list[Window], broker: Mosquitto, test: str) -> None:
    page = windows[0]
    page.open()
    source = Path(introducer_sockets.__file__).read_text(encoding="utf-8")
    page.run(SUITE.format(source=source, url=broker.url, test=test))


def test_a_page_that_cannot_encrypt_says_so(
    windows: list[Window], broker: Mosquitto, key: str
) -> None:
    page = windows[0]
    page.open()
    # As on a page of http://, unless it is from this machine.
    page.run("js.eval('Object.defineProperty(crypto, \"subtle\", { configurable: true })')")
    page.start_member(broker, key)
    page.wait("member.state == 'refused'")
    assert "https://" in page.get("member.transport.error")
    page.run("js.eval('delete crypto.subtle')")


@pytest.mark.both
def test_a_download_of_mqtt_js_that_failed_is_repeated(
    windows: list[Window], broker: Mosquitto, key: str, served: Site
) -> None:
    page = windows[0]
    page.open()
    page.reload()  # another test may have loaded it
    with served.without("/mqtt.mjs"):
        page.start_member(broker, key)
        page.wait("member.state == 'lost'")
    page.wait("member.state == 'joined'")
    page.errors.clear()  # the browser logs that it did not get the file
