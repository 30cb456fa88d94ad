"""The elements of a page, for all tests here."""

import pytest

from tests.unit.web.fake_page import FakePage


@pytest.fixture
def html() -> FakePage:
    return FakePage()
