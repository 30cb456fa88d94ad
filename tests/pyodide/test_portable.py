"""What "Write a State" recommends gives the same results in Pyodide and in this Python."""

import json
import subprocess
import sys

from tools.in_pyodide import NEEDED, ROOT, command, unpack_wheels


def digests(line: list[str]) -> dict[str, str]:
    output = subprocess.run(line, cwd=ROOT, stdout=subprocess.PIPE, check=True).stdout
    return dict(json.loads(output))


def test_the_recommended_alternatives_agree_between_a_page_and_a_process() -> None:
    in_page = digests(command("tests.pyodide.portable", [], packages=["tzdata"]))
    site = str(unpack_wheels([*NEEDED, "tzdata"]))
    script = f"import sys, tests.pyodide.portable as p; sys.path.insert(0, {site!r}); p.report()"
    here = digests([sys.executable, "-c", script])
    assert [name for name in here if here[name] != in_page[name]] == ["sys.maxsize"]
    guide = (ROOT / "docs/how_to/write_a_state.md").read_text()
    assert [name for name in here if f"`{name}`" not in guide] == []
