"""The entry point of the pytest plugin.

pytest loads it in every project that has wraft-node installed, whether or not its tests use WRaft.
So it must work with any version of pytest, unlike the fixtures in `_fixtures`.
"""

import pytest

if int(pytest.__version__.partition(".")[0]) >= 8:
    pytest_plugins = ["wraft.node._fixtures"]
else:
    _TOO_OLD = f'WRaft\'s fixtures do not support pytest {pytest.__version__}: install "pytest>=8"'

    @pytest.fixture
    def raft_cluster() -> None:
        """Requires pytest 8 or newer."""
        pytest.fail(_TOO_OLD, pytrace=False)

    @pytest.fixture
    def blocking_raft_cluster() -> None:
        """Requires pytest 8 or newer."""
        pytest.fail(_TOO_OLD, pytrace=False)
