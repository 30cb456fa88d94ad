"""Who follows a page to the letter sees what it says."""

import runpy
from pathlib import Path

import pytest

from tests.docs.follow import follow
from tests.documents import blocks
from tests.headless.pytest_process import CONFTEST, run_pytest
from tools.harness.ports import free_tens
from wraft.web.testing import Visit

DOCS = Path(__file__).resolve().parents[2] / "docs"
THREE_SERVERS = (DOCS / "tutorials/three_servers.md").read_text()


def test_a_cluster_in_a_pytest(tmp_path: Path) -> None:
    follow((DOCS / "tutorials/pytest.md").read_text(), tmp_path)


@pytest.mark.timeout(900)  # Two builds with brotli. `follow` fails sooner if one of them hangs.
def test_a_page_of_your_own(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    # Share the checkout's cache, instead of downloading and compiling everything again.
    monkeypatch.setenv("XDG_CACHE_HOME", str(DOCS.parent / "build"))
    follow((DOCS / "tutorials/web_page.md").read_text(), tmp_path)


def test_the_readme(tmp_path: Path) -> None:
    follow((DOCS.parent / "README.md").read_text(), tmp_path)
    visit = Visit(runpy.run_path(str(tmp_path / "work/seats/src/seats/page.py"))["app"])
    ann, ben = visit.open("Ann"), visit.open("Ben")
    ann.click("Take B")
    assert "B: Ann" in ben.text


def test_languages(tmp_path: Path) -> None:
    text = (DOCS / "how_to/languages.md").read_text()
    follow(text.partition("\n## Messages")[0], tmp_path)


def test_three_servers(tmp_path: Path) -> None:
    follow(THREE_SERVERS, tmp_path, {":740": f":{free_tens()}"})


@pytest.mark.parametrize("name", ["backup", "lost_majority", "rotate_the_key"])
def test_a_page_that_continues_three_servers(name: str, tmp_path: Path) -> None:
    begin, _, _ = THREE_SERVERS.partition("\n## 3")
    text = begin + (DOCS / f"how_to/{name}.md").read_text()
    follow(text, tmp_path, {":740": f":{free_tens()}"})


@pytest.mark.nightly
def test_use_a_client(tmp_path: Path) -> None:
    follow((DOCS / "how_to/use_a_client.md").read_text(), tmp_path, {"740": str(free_tens())})


@pytest.mark.nightly
def test_django(tmp_path: Path) -> None:
    state, *_ = blocks(DOCS / "how_to/use_a_client.md", "python")
    begin = f"Save this as `tickets.py`:\n\n```python\n{state}```\n"
    follow(begin + (DOCS / "how_to/django.md").read_text(), tmp_path)


def test_write_a_state_and_promote_its_draft(tmp_path: Path) -> None:
    text = "".join((DOCS / f"how_to/{name}.md").read_text() for name in ("write_a_state", "drafts"))
    follow(text, tmp_path, {"740": str(free_tens())})


def test_skip_an_entry(tmp_path: Path) -> None:
    follow((DOCS / "how_to/skip_an_entry.md").read_text(), tmp_path, {":740": f":{free_tens()}"})


def test_the_program_of_the_front_page(tmp_path: Path) -> None:
    (program,) = blocks(DOCS / "index.md", "python")
    outcomes, output = run_pytest(tmp_path, conftest=CONFTEST, test_front_page=program)
    assert outcomes == {"passed": 1}, output


@pytest.mark.parametrize("name", ["wrap_a_library", "write_a_storage", "write_a_transport"])
def test_a_guide_to_an_interface(name: str, tmp_path: Path) -> None:
    follow((DOCS / f"how_to/{name}.md").read_text(), tmp_path)
