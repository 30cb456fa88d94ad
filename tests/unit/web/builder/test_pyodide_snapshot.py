"""Making the snapshot. tests/browser/shell/test_snapshot.py loads it in a page."""

import zlib
from pathlib import Path

from wraft.web.builder.archives import Archives, pack
from wraft.web.builder.bytecode import compiled_stdlib
from wraft.web.builder.nodejs import Runtime
from wraft.web.builder.project import find_root, sources
from wraft.web.builder.pyodide_snapshot import make_snapshot
from wraft.web.builder.wheels import Wheelhouse, exclusive


def shell_of(runtime: Runtime) -> Archives:
    root = find_root(Path(__file__).parent)
    house = Wheelhouse(runtime.target, runtime.cache, sources=sources(root), say=runtime.say)
    return pack(runtime, house.collect(["wraft-web"]), [])


def test_a_snapshot_has_the_imported_modules_and_is_made_once(runtime: Runtime) -> None:
    said: list[str] = []
    with exclusive(runtime.cache):
        stdlib, shell = compiled_stdlib(runtime), shell_of(runtime)
        path = make_snapshot(runtime, stdlib, shell)
        assert make_snapshot(runtime._replace(say=said.append), stdlib, shell) == path
    assert said == []
    memory = zlib.decompress(path.read_bytes())
    assert len(memory) > 20_000_000
    assert b"/lib/site-modules.zip/wraft/core/consensus/raft.py" in memory
