import pytest

from wraft.core import JournalDamaged
from wraft.storage.indexeddb.journal import Block, Checkpoint, Records, encode_block, read_blocks


def read(*blocks: Block) -> tuple[bytes | None, list[bytes], int, bool]:
    """The checkpoint, the records, the last number, and whether there are refused blocks."""
    found = read_blocks("the name", [encode_block(block) for block in blocks])
    return found.journal.checkpoint, list(found.journal.records), found.last, found.has_refused


def test_blocks_before_the_newest_checkpoint_do_not_count() -> None:
    after = (Checkpoint(9, b"sum"), Records(10, 9, [b"a"]))
    for before in (
        (),
        (Checkpoint(4, b""),),
        (Records(4, 3, [b"late"]), Records(7, 4, [b"later"])),
    ):
        assert read(*before, *after) == (b"sum", [b"a"], 10, False)
    assert read(Checkpoint(1, b""), Checkpoint(2, b"sum")) == (b"sum", [], 2, False)


def test_blocks_after_a_gap_that_was_never_acknowledged_are_refused() -> None:
    blocks = Records(1, 0, [b"a"]), Records(4, 1, [b"c"]), Records(5, 1, [b"d"])
    assert read(*blocks) == (None, [b"a"], 1, True)
    assert read(Records(3, 0, [b"c"])) == (None, [], 0, True)


def test_a_first_block_that_does_not_acknowledge_the_others_is_refused() -> None:
    """An earlier block of the same writer failed, because another window had taken its key."""
    before, first = Records(1, 0, [b"a"], writer=1), Records(2, 1, [b"b", b"c"], writer=2)
    for other in (Records(4, 1, [b"refused"], writer=3), Records(5, 1, [b"refused"], writer=1)):
        assert read(before, first, other) == (None, [b"a", b"b", b"c"], 3, True)
    inside, last = Records(3, 1, [b"refused"], writer=3), Records(4, 3, [b"d"], writer=2)
    assert read(before, first, inside, last) == (None, [b"a", b"b", b"c", b"d"], 4, True)
    checkpoint = Checkpoint(3, b"sum", writer=2)
    assert read(checkpoint, Records(4, 1, [b"refused"], writer=3)) == (b"sum", [], 3, True)


@pytest.mark.parametrize(
    "blocks",
    [
        (Records(1, 0, [b"a"]), Records(3, 2, [b"c"])),
        (Records(1, 0, [b"a"]), Records(3, 1, [b"c"]), Records(4, 2, [b"d"])),
        (Records(2, 1, [b"b"]),),
        (Records(1, 0, [b"a", b"b"]), Records(2, 0, [b"c"])),
        (Checkpoint(1, b"sum"), Records(3, 2, [b"c"])),
    ],
)
def test_a_gap_that_was_acknowledged_is_damage(blocks: tuple[Block, ...]) -> None:
    with pytest.raises(JournalDamaged, match="database the name is damaged: number"):
        read(*blocks)


@pytest.mark.parametrize("value", [b"", b"noise", encode_block(Records(1, 0, []))])
def test_a_value_of_another_kind_is_damage(value: bytes) -> None:
    with pytest.raises(JournalDamaged):
        read_blocks("the name", [value])
