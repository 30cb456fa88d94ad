"""The QR code of a link."""

import re
import subprocess
import sys
from urllib.parse import unquote

import segno

from wraft.web._shell.ui.qr_code import qr_code

LINK = "https://example.org/todo/#" + "k3y" * 20


def test_the_image_has_the_modules_that_segno_draws() -> None:
    rows = list(segno.make_qr(LINK, error="m").matrix_iter(border=2))
    image = unquote(qr_code(LINK))
    runs = (map(int, run) for run in re.findall(r"M(\d+),(\d+)\.5h(\d+)", image))
    drawn = {(x, y) for start, y, length in runs for x in range(start, start + length)}
    assert drawn == {(x, y) for y, row in enumerate(rows) for x, dark in enumerate(row) if dark}
    assert f'viewBox="0 0 {len(rows)} {len(rows)}"' in image


def test_segnos_writers_are_not_imported_but_an_app_can_still_use_them() -> None:
    program = (
        "import sys; from wraft.web._shell.ui.qr_code import qr_code; qr_code('a')\n"
        "print('xml.sax' in sys.modules)\n"
        "import segno; print(segno.make_qr('a').svg_inline()[:4])"
    )
    printed = subprocess.check_output([sys.executable, "-c", program], text=True)
    assert printed.split() == ["False", "<svg"]
