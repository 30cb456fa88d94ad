"""A page without a browser, for all tests here."""

import pytest

from tests.unit.web.fake_page import FakePage, FakeRoot
from wraft.web._shell.page.settings import Settings
from wraft.web._shell.ui import document


@pytest.fixture(autouse=True)
def roots(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(document, "Root", FakeRoot)


@pytest.fixture
async def html() -> FakePage:
    return FakePage(Settings("counter", "counter:CounterApp", "counter"))
