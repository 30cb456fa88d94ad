import pytest

from wraft.core import StorageError, StorageFull
from wraft.storage.localstorage.error_mapping import storage_error
from wraft.storage.localstorage.fake import FakeJsError


@pytest.mark.parametrize(
    "error, kind, words",
    [
        (FakeJsError("QuotaExceededError", "too much"), StorageFull, "is full"),
        (FakeJsError("SecurityError", "a reason"), StorageError, "a reason"),
        (OSError("a reason"), StorageError, "a reason"),
    ],
)
def test_an_error_of_the_browser_becomes_one_of_ours(
    error: Exception, kind: type[StorageError], words: str
) -> None:
    found = storage_error(error)
    assert type(found) is kind
    assert words in str(found)
    assert found.__cause__ is error
    assert storage_error(found) is found
