"""How much a browser downloads."""

from pathlib import Path

from wraft.web.builder.site import size_report


def test_each_part_has_its_compressed_size(tmp_path: Path) -> None:
    sizes = {
        "pyodide/1/python.wasm": 9_000_000,
        "pyodide/1/python.wasm.gz": 3_500_000,
        "pyodide/1/python.wasm.br": 3_000_000,
        "packages/2/library.bin": 1_000_000,
        "packages/3/app.bin": 200_000,
        "index.html": 90_000,
    }
    for name, size in sizes.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(bytes(size))
    lines = size_report(tmp_path, [name for name in sizes if not name.endswith((".br", ".gz"))])
    assert [line.split()[0] for line in lines] == ["3.0", "1.0", "0.2", "0.1", "4.3"]
