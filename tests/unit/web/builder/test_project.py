"""Finding apps, packages and Pyodide."""

import json
from pathlib import Path

import pytest

from tests.unit.web.builder.conftest import PYPROJECT, REPOSITORY, TABLE, MakeApp
from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.pages import app_page
from wraft.web._tools.builder.project import default_cache, files_of, find_app, read_app


def test_only_origins_can_be_trusted(make_app: MakeApp) -> None:
    folder = make_app(TABLE + 'trusted_origins = ["https://a.example; script-src *"]\n')
    with pytest.raises(BuildError, match="trusted_origins"):
        read_app(folder)


def test_a_page_may_load_from_the_origins_that_its_app_trusts(make_app: MakeApp) -> None:
    app = read_app(make_app(TABLE + 'trusted_origins = ["https://a.example"]\n'))
    page = app_page(app, "static/", {}, imports={})
    assert "default-src 'self' https://a.example " in page


def test_the_table_can_override_name_and_description(make_app: MakeApp) -> None:
    app = read_app(make_app(TABLE + 'name = "other"\ndescription = "Another"\n'))
    assert (app.name, app.distribution, app.description) == ("other", "tiny", "Another")
    large = make_app(TABLE + 'name = "x"\n', PYPROJECT.replace('"tiny"', '"Tiny_App"', 1), "large")
    assert read_app(large).distribution == "tiny-app"


@pytest.mark.parametrize(
    "line, durability",
    [("", "disk"), ('durability = "disk"\n', "disk"), ('durability = "browser"\n', "browser")],
)
def test_the_default_durability_is_disk(make_app: MakeApp, line: str, durability: str) -> None:
    assert read_app(make_app(TABLE + line)).durability == durability


@pytest.mark.parametrize(
    "table, sentence",
    [
        ("", "is not an app: its pyproject.toml needs a [tool.wraft] table"),
        ('[tool.wraft]\ntitle = "x"\n', "missing required field `entry`"),
        (TABLE + 'style = "x"\n', "unknown field `style`"),
        (TABLE.replace("tiny.page:TinyPage", "tiny.page"), 'entry must be "module:app"'),
        (TABLE + 'name = "Tiny"\n', "the app's name 'Tiny' is not allowed"),
        (TABLE + 'name = "packages"\n', "the app's name 'packages' is not allowed"),
        (TABLE.replace("tiny.css", "none.css"), "none.css does not exist"),
        (TABLE.replace("src/tiny/tiny.css", "node_modules/@a/b/c.css"), "npm install @a/b"),
        (TABLE.replace("src/tiny/tiny.css", "node_modules/b/c.css"), "npm ci"),
        (TABLE + 'durability = "ram"\n', 'durability must be "disk" or "browser", not \'ram\''),
        (TABLE + "durability = 1\n", "Expected `str`, got `int`"),
        (TABLE + 'scripts = ["src/none.js"]\n', "script src/none.js does not exist"),
        ("[tool.wraft-web", "cannot be read"),
    ],
)
def test_a_wrong_setting_is_named(make_app: MakeApp, table: str, sentence: str) -> None:
    with pytest.raises(BuildError) as caught:
        read_app(make_app(table))
    assert sentence in str(caught.value)


def test_npm_files_are_found_in_a_parent_folder(make_app: MakeApp, tmp_path: Path) -> None:
    style = tmp_path / "node_modules" / "look" / "index.css"
    style.parent.mkdir(parents=True)
    style.touch()
    folder = make_app(TABLE.replace("src/tiny/tiny.css", "node_modules/look/index.css"))
    assert read_app(folder).styles == (style,)
    scripts = 'scripts = ["node_modules/look/index.css"]\n'
    assert read_app(make_app(TABLE + scripts, folder="apps/other")).scripts == (style,)


def test_npm_files_are_not_taken_from_a_folder_that_users_share(
    make_app: MakeApp, tmp_path: Path
) -> None:
    style = tmp_path / "node_modules" / "look" / "index.css"
    style.parent.mkdir(parents=True)
    style.touch()
    tmp_path.chmod(0o1777)
    with pytest.raises(BuildError, match="does not exist"):
        read_app(make_app(TABLE.replace("src/tiny/tiny.css", "node_modules/look/index.css")))


def test_a_fresh_copy_installs_its_npm_packages(make_app: MakeApp, tmp_path: Path) -> None:
    lock = json.loads((REPOSITORY / "package-lock.json").read_text())
    place = "node_modules/todomvc-app-css"
    package = {"dependencies": {"todomvc-app-css": lock["packages"][place]["version"]}}
    lock["packages"] = {"": package, place: lock["packages"][place]}
    (tmp_path / "package.json").write_text(json.dumps(package))
    (tmp_path / "package-lock.json").write_text(json.dumps(lock))
    folder = make_app(TABLE.replace("src/tiny/tiny.css", f"{place}/index.css"))
    assert ".todoapp" in read_app(folder).styles[0].read_text()


def test_an_app_is_found_by_path_or_name(make_app: MakeApp, tmp_path: Path) -> None:
    folder = make_app()
    assert find_app(str(folder), Path("/nowhere")) == folder
    assert find_app("tiny", tmp_path) == folder
    with pytest.raises(BuildError, match=r"no app 'large'.*one of these names: tiny"):
        find_app("large", tmp_path)


def test_outside_of_a_repository_all_projects_share_a_cache(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert default_cache(REPOSITORY) == REPOSITORY / "build" / "wraft-web"
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "caches"))
    assert default_cache(tmp_path) == tmp_path / "caches" / "wraft-web"


def test_only_packaged_files_belong_to_a_wheel(make_app: MakeApp) -> None:
    folder = make_app()
    (folder / "README.md").touch()
    (folder / "notes.txt").touch()
    cache = folder / "src" / "tiny" / "__pycache__"
    cache.mkdir()
    (cache / "page.pyc").touch()
    assert [str(path.relative_to(folder)) for path in files_of(folder)] == [
        "pyproject.toml",
        "README.md",
        "src/tiny/__init__.py",
        "src/tiny/page.py",
        "src/tiny/tiny.css",
    ]


@pytest.mark.parametrize("setting", ['styles = ["{}"]', 'scripts = ["{}"]', 'picture = "{}"'])
@pytest.mark.parametrize("file", ["src/.hidden", "src/../src/ignored", "../tiny/src/.hidden"])
def test_a_setting_cannot_publish_a_private_file(
    make_app: MakeApp, setting: str, file: str
) -> None:
    folder = make_app(TABLE.partition("styles")[0] + setting.format(file))
    (folder / "src").mkdir(exist_ok=True)
    (folder / file).touch()
    (folder / ".gitignore").write_text("ignored\n")
    with pytest.raises(BuildError, match="hidden or git-ignored"):
        read_app(folder)
