"""The conformance suite of wraft.core, with `BrowserTransport`."""

import pytest

from tests.browser.transport.conftest import Window
from tools.harness.introducer import IntroducerProcess
from wraft.testing.conformance import TransportConformance

pytestmark = pytest.mark.usefixtures("kit")

SUITE = """
import importlib, secrets, sys
from pyodide.http import pyfetch

if "/kit" not in sys.path:
    await (await pyfetch("/kit.zip")).unpack_archive(extract_dir="/kit")
    sys.path.append("/kit")
    importlib.invalidate_caches()

from wraft.testing.conformance import TransportConformance

class Suite(TransportConformance):
    async def open(self, count):
        key = secrets.token_hex(16)
        return [BrowserTransport({introducer!r}, key) for _ in range(count)]

await Suite().{test}()
"""


@pytest.mark.parametrize(
    "test", [name for name in dir(TransportConformance) if name.startswith("test_")]
)
def test_conformance(windows: list[Window], introducer: IntroducerProcess, test: str) -> None:
    page = windows[0]
    page.open()
    page.run(SUITE.format(introducer=introducer.url, test=test))
    assert page.get("live_proxies()") == 0
