"""A member starts with any key that its key file may have, and with no other."""

from pathlib import Path

import pytest

from wraft.node.data_directory import KEYS
from wraft.node.errors import DataDirectoryRefused
from wraft.node.member.key_rotation import Keyholder
from wraft.node.member.stored_keys import Keys, adopt_key, load_keys, save_keys
from wraft.transport.common.cluster_key import cluster_name
from wraft.transport.tcp import TcpTransport

pytestmark = pytest.mark.real_clock

FIRST, SECOND, THIRD, OTHER = (digit * 32 for digit in "1234")


@pytest.fixture
def directory(tmp_path: Path) -> Path:
    """That of a member that was started with the first key, and has followed two rotations."""
    keys = Keys((FIRST,))
    for old, new in (FIRST, SECOND), (SECOND, THIRD):
        keys = keys.changed((old, new), keys.retired, FIRST)
        keys = keys.changed((new,), (*keys.retired, cluster_name(old)), FIRST)
    save_keys(tmp_path, keys)
    return tmp_path


async def start(directory: Path, key: str) -> tuple[str, ...]:
    holder = Keyholder(key, TcpTransport(key), directory)
    assert await holder.load()
    return holder.keys.used


def adopt(directory: Path, key: str) -> bool:
    return adopt_key(directory, key, cluster_name(FIRST))


async def test_a_start_with_a_later_key_ends_the_use_of_earlier_ones(directory: Path) -> None:
    for key, earlier in (FIRST, ()), (SECOND, (FIRST,)), (THIRD, (FIRST, SECOND)):
        assert await start(directory, key) == (THIRD,)
        for old in earlier:
            with pytest.raises(DataDirectoryRefused, match="the given key is an old one"):
                await start(directory, old)
            with pytest.raises(DataDirectoryRefused, match="the given key is an old one"):
                adopt(directory, old)


async def test_another_key_opens_nothing_until_it_is_adopted(directory: Path) -> None:
    with pytest.raises(DataDirectoryRefused, match="wraft key adopt"):
        await start(directory, OTHER)
    adopt(directory, OTHER)
    assert await start(directory, OTHER) == (OTHER,)


async def test_adopting_a_wrong_key_loses_no_stored_key(directory: Path) -> None:
    assert adopt(directory, OTHER)
    assert await start(directory, OTHER) == (OTHER,)
    assert await start(directory, FIRST) == (THIRD,)
    assert await start(directory, THIRD) == (THIRD,)
    for key in FIRST, OTHER:
        with pytest.raises(DataDirectoryRefused):
            await start(directory, key)


async def test_adopting_the_new_key_keeps_the_old_one_of_an_unfinished_rotation(
    tmp_path: Path,
) -> None:
    save_keys(tmp_path, Keys((FIRST, SECOND)))
    adopt(tmp_path, SECOND)
    assert await start(tmp_path, SECOND) == (FIRST, SECOND)


@pytest.mark.parametrize(
    "content", ["{", f'{{"sealed":{{"{cluster_name(FIRST)}":""}},"retired":[]}}']
)
def test_a_damaged_file_is_named(tmp_path: Path, content: str) -> None:
    (tmp_path / KEYS).write_text(content)
    with pytest.raises(DataDirectoryRefused, match=r"keys\.json is damaged: delete it"):
        load_keys(tmp_path, FIRST)
