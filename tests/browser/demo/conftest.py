"""The demo's site, served as by `make demo`."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.browser.site import build_demo
from tools.harness.demo import Server, serve


@pytest.fixture(scope="session")
def folder() -> Path:
    return build_demo()


@pytest.fixture
def server(folder: Path) -> Iterator[Server]:
    with serve(folder) as server:
        yield server
