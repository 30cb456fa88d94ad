import pytest

from wraft.testing.scripts import ScriptFailed, run

ELECTED = "members a b c\ncampaign a\nsettle\n"


@pytest.mark.parametrize("command", ["recover c", "lose_records c"])
def test_only_the_journal_of_a_stopped_member_can_be_changed(command: str) -> None:
    with pytest.raises(ScriptFailed, match="member c is running: crash it first"):
        run(ELECTED + command)
