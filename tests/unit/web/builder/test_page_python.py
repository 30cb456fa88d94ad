"""A build names the lines that the page's Python cannot run."""

import builtins
import sys

import pytest

from tests.unit.web.builder.conftest import REPOSITORY
from wraft.web._tools.builder import BuildError
from wraft.web._tools.builder.page_python import Report, check_runs
from wraft.web._tools.builder.site import Options, build

LACKS_ROUND = Report({}, {*dir(builtins)} - {"round"})


def problems_in(report, **modules):
    files = {f"app/{name}.py": source.encode() for name, source in modules.items()}
    try:
        check_runs("app.page", files, [report], "3.14.2")
    except BuildError as error:
        return str(error).split("\n  ")[1:]
    return []


@pytest.mark.parametrize(
    "page, is_imported",
    [
        ("from . import rules", True),
        ("from .rules import LIMIT", True),
        ("def view():\n    import app.rules", True),
        ("from . import bot", False),
        ("import sys\nif sys.version_info >= (3, 15):\n    from . import rules", False),
    ],
)
def test_only_the_modules_that_the_page_imports_count(page, is_imported):
    report = Report({"app/rules.py": (2, "invalid syntax")}, LACKS_ROUND.builtins)
    found = problems_in(report, page=page, rules="", bot="")
    assert found == (["app/rules.py:2: invalid syntax"] if is_imported else [])


@pytest.mark.parametrize(
    "page, lines",
    [
        ("pass\nprint(round(1))", [2]),
        ("from other import round\nround(1)", []),
        ("def show(round): return round", []),
        ("try:\n    round\nexcept NameError:\n    pass", []),
        ("print('round', game.round)", []),
    ],
)
def test_a_builtin_that_the_page_lacks_is_named(page, lines):
    expected = [f"app/page.py:{line}: it has no round" for line in lines]
    assert problems_in(LACKS_ROUND, page=page) == expected


@pytest.mark.skipif(sys.version_info < (3, 15), reason="the page's Python is not older")
def test_a_build_names_the_lines_for_a_later_python(make_app, tmp_path, monkeypatch):
    monkeypatch.chdir(REPOSITORY)
    source = (app := make_app()) / "src/tiny"
    (source / "rows.py").write_text("\n\nALL = [*row for row in [[1]]]\n")
    (source / "bot.py").write_text("lazy import json\n")
    page = source / "page.py"
    page.write_text(f"from . import rows\nNAMES = frozendict()\n{page.read_text()}")
    with pytest.raises(BuildError, match=r"A page runs Python 3\.14") as refusal:
        build(Options(apps=(str(app),), out=tmp_path / "site"), print)
    found = [line.split(": ")[0].strip() for line in str(refusal.value).splitlines()[1:]]
    assert found == ["tiny/page.py:2", "tiny/rows.py:3"]
