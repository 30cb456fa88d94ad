"""What the error screen says."""

import pytest

from wraft.core import errors
from wraft.web.notices.errors import error_screen
from wraft.web.storage.cluster_store import StorageMismatch


@pytest.mark.parametrize(
    "error, sentence, hint",
    [
        (errors.StorageInUse("Another tab runs it."), "open in another tab", "use it here"),
        (errors.JournalDamaged("record 3"), "list is damaged.", "open the link again"),
        (errors.JournalDamaged("a term"), "list is damaged.", "Other devices still have"),
        (errors.WrongJournal("of b"), "belongs to another device.", "Your lists"),
        (errors.UnsupportedVersion("version 9"), "newer version", "Reload"),
        (errors.StorageFailed("the quota"), "store anything: the quota.", "Free some"),
        (errors.InvalidConfig("odd number"), "wrong setting: odd number.", "site.json"),
        (errors.StorageFull("It."), "is full.", "Delete what you do not need"),
        (errors.UnsupportedVersion("Later."), "newer version", "Reload"),
        (errors.StorageError("It says no."), "It says no.", "Solve that problem"),
        (StorageMismatch("No votes."), "list is damaged.", "open the link again"),
        (RuntimeError("boom"), "unexpected error stopped this page: boom.", "console"),
        (
            ExceptionGroup("outer", [ExceptionGroup("inner", [errors.JournalDamaged("gap")])]),
            "list is damaged.",
            "Your lists",
        ),
    ],
)
def test_each_error_has_a_sentence_and_a_hint(error: Exception, sentence: str, hint: str) -> None:
    screen = error_screen(error, "list")
    assert sentence in screen.sentence
    assert hint in screen.hint
    assert ".." not in screen.sentence + screen.hint
