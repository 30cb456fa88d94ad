"""Where the cluster key comes from, and which values are refused."""

from pathlib import Path

import pytest

from wraft.node._cli.subcommand import InvalidArgument, cluster_keys

KEY = "0123456789abcdef0123456789abcdef"
LINK = f"https://example.org/todo/#{KEY}/"
OTHER = "a" + KEY[1:]


def test_a_cluster_key_comes_from_a_file_or_a_variable(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("WRAFT_KEY", OTHER.upper())
    assert cluster_keys(None) == (OTHER,)
    file = tmp_path / "cluster.key"
    file.write_text(f"{LINK}\n")
    assert cluster_keys(file) == (KEY,)
    file.write_text(f"{LINK}\n\n{OTHER}\n")
    assert cluster_keys(file) == (KEY, OTHER)


@pytest.mark.parametrize(
    "text, file, message",
    [
        ("", None, "no cluster key: pass --key-file FILE"),
        (KEY, "missing", "cannot be read"),
        ("hello", None, "the cluster key is invalid"),
        (f"{KEY}\n{OTHER[:-1]}", None, "check that you copied all"),
        (f"{KEY}\n{OTHER}\n{'3' * 32}", None, "This contains 3 cluster keys"),
    ],
)
def test_a_missing_or_invalid_cluster_key_is_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, text: str, file: str | None, message: str
) -> None:
    monkeypatch.setenv("WRAFT_KEY", text)
    with pytest.raises(InvalidArgument, match=message):
        cluster_keys(None if file is None else tmp_path / file)
