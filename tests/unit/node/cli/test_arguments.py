"""Where the cluster key comes from, and which values are refused."""

import io
from pathlib import Path

import pytest

from wraft.node.cli.options import InvalidArgument, cluster_keys

KEY = "0123456789abcdef0123456789abcdef"
LINK = f"https://example.org/todo/#{KEY}/"
OTHER = KEY[::-1]


def test_a_cluster_key_comes_from_an_argument_a_file_standard_input_or_a_variable(
    tmp_path: Path,
) -> None:
    file = tmp_path / "cluster.key"
    file.write_text(f"{LINK}\n")
    variable = {"WRAFT_KEY": LINK}
    assert cluster_keys(LINK, None) == (KEY,)
    assert cluster_keys(KEY.upper(), None, environment={"WRAFT_KEY": OTHER}) == (KEY,)
    assert cluster_keys(None, file) == (KEY,)
    assert cluster_keys("-", None, stdin=io.StringIO(f"{LINK}\n{OTHER}\n")) == (KEY,)
    assert cluster_keys(None, None, environment=variable) == (KEY,)
    file.write_text(f"{LINK}\n\n{OTHER}\n")
    assert cluster_keys(None, file) == (KEY, OTHER)


@pytest.mark.parametrize(
    "text, file, message",
    [
        (None, None, "no cluster key: give --key-file FILE"),
        (KEY, "cluster.key", "not both"),
        (None, "missing", "cannot be read"),
        ("hello", None, "the cluster key is invalid"),
        (f"{KEY}\n{OTHER[:-1]}", None, "check that you copied all"),
        (f"{KEY}\n{OTHER}\n{'3' * 32}", None, "This has 3 cluster keys"),
    ],
)
def test_a_missing_or_invalid_cluster_key_is_refused(
    tmp_path: Path, text: str | None, file: str | None, message: str
) -> None:
    with pytest.raises(InvalidArgument, match=message):
        cluster_keys(text, None if file is None else tmp_path / file, environment={})
