"""Both databases of a keeper."""

from pathlib import Path

import pytest

from tools.harness.postgresql import Postgresql


@pytest.fixture(params=["sqlite", "postgresql"])
def location(request: pytest.FixtureRequest, tmp_path: Path) -> str:
    """An empty database, for `--keep`."""
    if request.param == "sqlite":
        return str(tmp_path / "copies")
    server: Postgresql = request.getfixturevalue("postgresql")
    return server.new_database()
