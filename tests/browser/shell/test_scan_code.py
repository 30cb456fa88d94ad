"""The camera reads a connection code from a picture."""

from __future__ import annotations

import secrets
import shutil
from contextlib import contextmanager
from http import HTTPStatus
from typing import TYPE_CHECKING

import pytest
import segno
from playwright.sync_api import expect

from tests.browser.browsers import TIMEOUT, browser_options
from tests.browser.site import Site, serve
from wraft.transport.common.cluster_key import Durability, new_key
from wraft.web.page.urls import format_code
from wraft.web.shell.code_dialog import NO_CAMERA

pytestmark = pytest.mark.nightly

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

    from playwright.sync_api import Playwright

WIDTH, HEIGHT = 1280, 720
SCAN = """async path => {
    const { scan } = await import(path);
    return scan(document.body.appendChild(document.createElement("video")));
}"""


def film(text: str, pixels: int = 5) -> bytes:
    """Return a film for Chromium's camera that shows a QR code."""
    code = [bytes(row) for row in segno.make_qr(text).matrix_iter(scale=pixels, border=4)]
    left, top = (WIDTH - len(code[0])) // 2, (HEIGHT - len(code)) // 2
    grey = bytearray(b"\xa0" * WIDTH * HEIGHT)
    for number, row in enumerate(code):
        begin = (top + number) * WIDTH + left
        grey[begin : begin + len(row)] = bytes(20 if dark else 230 for dark in row)
    colours = b"\x80" * (WIDTH * HEIGHT // 2)
    return f"YUV4MPEG2 W{WIDTH} H{HEIGHT} F10:1 Ip\n".encode() + (b"FRAME\n" + grey + colours) * 2


def test_a_camera_reads_a_connection_code(
    playwright: Playwright, site: Site, tmp_path: Path
) -> None:
    code = site.url(format_code(new_key(Durability.DISK), secrets.token_hex(160).upper()))
    (tmp_path / "camera.y4m").write_bytes(film(code))
    options = browser_options("chromium")
    camera = (
        "--use-fake-device-for-media-stream",
        "--use-fake-ui-for-media-stream",
        f"--use-file-for-fake-video-capture={tmp_path / 'camera.y4m'}",
    )
    with playwright.chromium.launch(**{**options, "args": [*options["args"], *camera]}) as browser:
        page = browser.new_page()
        page.goto(f"{site.origins[0]}/licences.txt")
        (script,) = site.folder.glob("static/*/scan_code.mjs")
        assert page.evaluate(SCAN, f"/{script.relative_to(site.folder)}") == code


@contextmanager
def without(file: Path) -> Iterator[None]:
    """Serve a site without this file during the block."""
    away = file.rename(file.with_suffix(".away"))
    try:
        yield
    finally:
        away.rename(file)


@pytest.fixture
def own_site(served: Site, tmp_path: Path) -> Iterator[Site]:
    """A copy of the site. Tests in other processes need all files of the original."""
    with serve(shutil.copytree(served.folder, tmp_path / "site")) as site:
        yield site


def test_after_a_failed_download_scanning_works_at_the_next_try(
    playwright: Playwright, own_site: Site
) -> None:
    """In Firefox, which never requests a module again that it could not load."""
    camera = {"media.navigator.streams.fake": True, "media.navigator.permission.disabled": True}
    (script,) = own_site.folder.glob("static/*/scan_code.mjs")
    with playwright.firefox.launch(**browser_options("firefox", **camera)) as browser:
        page = browser.new_context(service_workers="block").new_page()
        page.set_default_timeout(TIMEOUT)
        page.goto(own_site.url())
        page.get_by_test_id("invite").click()
        page.get_by_test_id("connect-by-codes").click()
        scan, problem = page.get_by_test_id("scan-code"), page.get_by_test_id("codes-problem")
        for file in script, script.parent / "qr/index.js":
            with without(file):
                with page.expect_response(f"**/{file.name}") as response:
                    scan.click()
                assert response.value.status == HTTPStatus.NOT_FOUND
                expect(problem).to_have_text(NO_CAMERA, timeout=TIMEOUT)
        scan.click()
        page.wait_for_function("document.querySelector('[data-part=camera]').srcObject?.active")
