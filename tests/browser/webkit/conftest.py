"""The test browser of WebKitGTK. It has no WebRTC."""

from __future__ import annotations

import os
import shutil
import warnings
from collections.abc import Iterator
from pathlib import Path

import pytest
from selenium.webdriver import WebKitGTK
from selenium.webdriver.webkitgtk.options import Options
from selenium.webdriver.webkitgtk.service import Service

from tests.browser.browsers import TIMEOUT

DRIVER = shutil.which("WebKitWebDriver")
BROWSERS = sorted(Path("/usr/lib").glob("*/webkit2gtk-4*/MiniBrowser"))


class DriverService(Service):
    def send_remote_shutdown_command(self) -> None:
        """This driver answers 404, and Selenium leaks that response. A signal stops it anyway."""


@pytest.fixture(scope="session")
def webkit(display: str) -> Iterator[WebKitGTK]:
    """The driver of a window."""
    if DRIVER is None or not BROWSERS:
        pytest.skip("WebKitGTK is not installed: run `make browser`")
    options = Options()
    options.binary_location = str(BROWSERS[-1])
    options.add_argument("--automation")
    service = DriverService(DRIVER, env={**os.environ, "DISPLAY": display})
    with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
        driver = WebKitGTK(
            options=options, service=service
        )  # Selenium uses its own deprecated code
    driver.set_script_timeout(TIMEOUT / 1000)
    yield driver
    driver.quit()
