import pytest

from wraft.core.errors import JournalDamaged
from wraft.storage.indexeddb._journal import Block, Checkpoint, Records, encode_block, read_blocks


def read(*blocks: Block) -> tuple[bytes | None, list[bytes], int]:
    """The checkpoint, the records, and the last number."""
    journal, last = read_blocks("the name", [encode_block(block) for block in blocks])
    return journal.checkpoint, list(journal.records), last


def test_blocks_before_the_newest_checkpoint_do_not_count() -> None:
    after = (Checkpoint(9, b"sum"), Records(10, [b"a"]))
    for before in (
        (),
        (Checkpoint(4, b""),),
        (Records(4, [b"late"]), Records(7, [b"later"])),
    ):
        assert read(*before, *after) == (b"sum", [b"a"], 10)
    assert read(Checkpoint(1, b""), Checkpoint(2, b"sum")) == (b"sum", [], 2)


@pytest.mark.parametrize(
    "blocks",
    [
        (Records(1, [b"a"]), Records(3, [b"c"])),
        (Records(1, [b"a"]), Records(3, [b"c"]), Records(4, [b"d"])),
        (Records(2, [b"b"]),),
        (Records(1, [b"a", b"b"]), Records(2, [b"c"])),
        (Checkpoint(1, b"sum"), Records(3, [b"c"])),
    ],
)
def test_a_gap_is_damage(blocks: tuple[Block, ...]) -> None:
    with pytest.raises(JournalDamaged, match="database the name is damaged: number"):
        read(*blocks)


@pytest.mark.parametrize("value", [b"", b"noise", encode_block(Records(1, []))])
def test_a_value_of_another_kind_is_damage(value: bytes) -> None:
    with pytest.raises(JournalDamaged):
        read_blocks("the name", [value])
