import pytest

from wraft.core import StorageError, StorageFull, UnsupportedVersion
from wraft.storage.indexeddb.browser import storage_error
from wraft.storage.indexeddb.fake import FakeJsError


@pytest.mark.parametrize(
    "name, kind",
    [
        ("QuotaExceededError", StorageFull),
        ("ConstraintError", StorageError),
        ("VersionError", UnsupportedVersion),
        ("AbortError", StorageError),
        ("UnknownError", StorageError),
    ],
)
def test_an_error_of_the_browser_becomes_one_of_ours(name: str, kind: type[StorageError]) -> None:
    error = FakeJsError(name, "the browser's words")
    found = storage_error(error)
    assert type(found) is kind
    assert found.__cause__ is error
    assert "eload" in str(found)
    assert storage_error(found) is found
