"""Building the site of a tiny app."""

import fcntl
import gzip
import hashlib
import io
import json
import re
import zipfile
from pathlib import Path
from typing import Any

import pytest

from tests.unit.web.builder.conftest import REPOSITORY, TABLE, MakeApp
from tests.unit.web.builder.html_reader import Reader
from wraft.web import __version__
from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.archives import split_files
from wraft.web._tools.builder.pages import front_page
from wraft.web._tools.builder.site import Options, build
from wraft.web._tools.builder.site_folder import MANIFEST


def options(app: Path, out: Path, **changes: object) -> Options:
    fields: dict[str, object] = {"apps": (str(app),), "out": out}
    return Options(**{**fields, **changes})  # type: ignore[arg-type]


def files(site: Path) -> dict[str, bytes]:
    return {
        str(path.relative_to(site)): path.read_bytes()
        for path in sorted(site.rglob("*"))
        if path.is_file()
    }


@pytest.fixture(autouse=True)
def in_the_repository(monkeypatch: pytest.MonkeyPatch) -> None:
    """Builds then use its cache, which is made from the same sources."""
    monkeypatch.chdir(REPOSITORY)


@pytest.fixture
def said() -> list[str]:
    return []


@pytest.mark.nightly
def test_a_site_is_complete_and_a_second_build_changes_nothing(
    tmp_path: Path, make_app: MakeApp, said: list[str]
) -> None:
    app, out = make_app(TABLE + 'scripts = ["src/tiny/tiny.js"]\n'), tmp_path / "site"
    (app / "src/tiny/tiny.js").write_text("var tiny = 1\n")
    what = options(app, out, introducer="ws://{hostname}:1/v1", hosts=("a.localhost:2",))
    assert 4e6 <= build(what, said.append) < 4.95e6
    site = files(out)
    check_packages(site)
    check_compressed(site)
    check_pages(site, out)
    assert json.loads(site["site.json"]) == {
        "introducer": "ws://{hostname}:1/v1",
        "hosts": ["a.localhost:2"],
        "target_size": 3,
    }
    licences = site["licences.txt"].decode()
    for part in (
        "pyodide 314.0.8: MPL-2.0",
        "mqtt 5",
        "preact 11",
        "msgspec",
        "anyio",
        f"wraft-core {__version__}: Apache-2.0",
    ):
        assert part in licences

    times = {path: path.stat().st_mtime_ns for path in out.rglob("*") if path.name != MANIFEST}
    build(what, said.append)
    assert "nothing changed" in said[-1]
    assert times == {
        path: path.stat().st_mtime_ns for path in out.rglob("*") if path.name != MANIFEST
    }

    build(options(app, out, introducer="mqtts://broker.example"), said.append)
    (client,) = out.glob("packages/*/mqtt.mjs")
    assert str(client.relative_to(out)) in (out / "sw.js").read_text()

    (app / "src/tiny/tiny.css").write_text("body { color: navy }\n")
    build(what, said.append)
    after = files(out)
    assert site.keys() - after.keys() == {
        name
        for name in site
        if name.endswith(
            ("tiny-tiny.css", "tiny-tiny.css.gz", "/app.bin", "/app.bin.gz", "/app.bin.br")
        )
    }, "changed files have another path, and unused ones are removed"


def check_packages(site: dict[str, bytes]) -> None:
    """The archives have exactly the needed packages, with their metadata."""
    (modules,) = (name for name in site if name.endswith("/modules.zip"))
    (rest,) = (name for name in site if name.endswith("/app.bin"))
    assert hashlib.sha256(site[modules]).hexdigest().startswith(modules.split("/")[1])
    with zipfile.ZipFile(io.BytesIO(site[modules])) as opened:
        files = opened.namelist()
    own = split_files(gzip.decompress(site[rest]))
    files += [name.removeprefix("site-packages/") for name in own]
    names = {name.partition("/")[0] for name in files}
    distributions = {name.partition("-")[0] for name in names if name.endswith(".dist-info")}
    ours = {"cli", "core", "web", "transport_common", "transport_keeper", "transport_webrtc"}
    ours |= {"storage_localstorage", "storage_indexeddb"}
    others = {"tiny", "msgspec", "anyio", "idna", "segno"}
    assert distributions == {*(f"wraft_{name}" for name in ours), *others, "typing_extensions"}
    assert others <= names
    assert {f"wraft/{name.replace('_', '/')}/__init__.pyc" for name in ours} <= set(files)


def check_compressed(site: dict[str, bytes]) -> None:
    """Each compressed file has the content of the plain one. `site.json` has none."""
    compressed = {name.removesuffix(".gz") for name in site if name.endswith(".gz")}
    assert {name.rpartition(".")[2] for name in compressed} == {
        *("bin", "css", "html", "js", "mjs", "svg", "txt", "wasm")
    }
    assert "site.json" in site.keys() - compressed
    for name in compressed:
        assert site[name] in {site[f"{name}.gz"], gzip.decompress(site[f"{name}.gz"])}


def check_pages(site: dict[str, bytes], out: Path) -> None:
    """Everything they refer to exists, and none refers to another host."""
    for name in ("index.html", "tiny/index.html"):
        read = Reader(site[name].decode())
        for reference in (*read.all("src"), *read.all("href")):
            target = ((out / name).parent / reference.partition("#")[0]).resolve()
            assert (target / "index.html" if target.is_dir() else target).is_file()
    tiny = Reader(site["tiny/index.html"].decode())
    assert any(source.endswith("/tiny-tiny.js") for source in tiny.all("src"))
    config = json.loads(
        site["tiny/index.html"].decode().partition('id="raft-config">')[2].partition("<")[0]
    )
    assert config["entry"] == "tiny.page:TinyPage"
    for name, sizes in config["python"]["sizes"].items():
        assert (len(site[name]), len(gzip.decompress(site[name]))) == tuple(sizes)
    left_out = config["python"]["left_out"]
    imports = json.loads(
        site["tiny/index.html"].decode().partition('"importmap">')[2].partition("<")[0]
    )
    mqtt = imports["imports"]["mqtt"].removeprefix("../")
    assert mqtt in site
    worker = site["sw.js"].decode()
    kept = json.loads(json.loads(worker.partition("FILES = JSON.parse(")[2].partition(");")[0]))
    versioned = {name for name in site if name.startswith(("packages/", "pyodide/", "static/"))}
    plain = {name for name in versioned if not name.endswith((".br", ".gz"))}
    assert plain - set(kept) == {mqtt, *left_out}
    assert str(tiny.elements[0][1]["data-version"]) in worker
    ours = [name for name in site if name.startswith(("static/", "tiny/")) or "/" not in name]
    for name in ours:
        if name.endswith("/preact.mjs"):
            continue  # links in comments, and XML namespaces
        if name.endswith((".html", ".mjs", ".js", ".css")):
            # A digest in Base64 may have two slashes.
            text = re.sub(rb"sha256-[\w+/]+=", b"", site[name])
            assert re.findall(rb"//\w.*", text) == []


@pytest.mark.parametrize("content", ["notes.txt", "index.html"])
def test_a_folder_of_another_program_is_not_changed(
    tmp_path: Path, make_app: MakeApp, content: str
) -> None:
    out = tmp_path / "site"
    out.mkdir()
    (out / content).write_text("mine")
    with pytest.raises(BuildError, match="was not made by wraft web"):
        build(options(make_app(), out), print)
    assert files(out) == {content: b"mine"}


@pytest.mark.nightly
def test_an_interrupted_build_can_be_repeated(
    tmp_path: Path, make_app: MakeApp, monkeypatch: pytest.MonkeyPatch
) -> None:
    what = options(make_app(), tmp_path / "site", is_local=True)

    def broken(*_: object) -> str:
        raise KeyboardInterrupt

    with monkeypatch.context() as patch:
        patch.setattr("wraft.web._tools.builder.site.front_page", broken)
        with pytest.raises(KeyboardInterrupt):
            build(what, print)
    assert (tmp_path / "site" / "packages").is_dir()
    build(what, print)
    assert (tmp_path / "site" / "index.html").is_file()


@pytest.mark.nightly
def test_the_cache_is_locked_during_the_whole_build(
    tmp_path: Path, make_app: MakeApp, monkeypatch: pytest.MonkeyPatch
) -> None:
    what = options(make_app(), tmp_path / "site", is_local=True)
    refused = []

    def front_page_while_another_asks(*arguments: Any) -> str:
        with (REPOSITORY / "build/wraft-web/lock").open("w") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError as error:
                refused.append(error)
        return front_page(*arguments)

    monkeypatch.setattr("wraft.web._tools.builder.site.front_page", front_page_while_another_asks)
    build(what, print)
    assert len(refused) == 1


def test_two_apps_with_the_same_name_are_refused(tmp_path: Path, make_app: MakeApp) -> None:
    one, two = make_app(), make_app(folder="other/tiny")
    with pytest.raises(BuildError, match="Two apps have the same name: tiny, tiny"):
        build(options(one, tmp_path / "site", apps=(str(one), str(two))), print)
