"""Writing the files of a site."""

import os
from pathlib import Path

from wraft.web.builder.site_folder import SiteFolder


def test_a_compressed_copy_is_never_older_than_its_file(
    tmp_path: Path,
) -> None:
    source, cached = tmp_path / "python.wasm", tmp_path / "cached" / "python.wasm.gz"
    source.write_bytes(b"wasm" * 100)
    for second in (1_000_000_000, 2_000_000_000):
        os.utime(source, (second, second))
        out = SiteFolder(tmp_path / "site")
        out.copy("python.wasm", source, cached)
        out.finish()
        served = tmp_path / "site" / "python.wasm"
        assert served.stat().st_mtime == second
        assert (tmp_path / "site" / "python.wasm.gz").stat().st_mtime >= second
