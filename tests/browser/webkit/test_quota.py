"""WebKit counts local storage in bytes."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

import pytest

from tests.browser.site import Site
from tests.browser.storage.conftest import storage_site  # noqa: F401  a fixture
from tests.browser.webkit.test_webkit import wait_for

if TYPE_CHECKING:
    from selenium.webdriver import WebKitGTK


@pytest.mark.nightly
@pytest.mark.usefixtures("storage_site")
def test_the_reported_space_is_what_webkit_has_left(webkit: WebKitGTK, site: Site) -> None:
    webkit.get(f"{site.origins[0]}/storage.html")
    wait_for(webkit, "window.ready")
    code = json.dumps("json.dumps(await measure_space())")
    reported, actual = webkit.execute_script(f"return evaluatePython({code})")
    assert reported == actual
