from msgspec.structs import replace

from tests.fakes.indexeddb import FakeIndexedDb, FakeJsError, FakePage, FakePromise
from tests.unit.storage.indexeddb.support import settled
from wraft.storage.indexeddb._storage import ASK_EVERY, FreeSpace


class Counting(FakeIndexedDb):
    requests = 0

    def estimate(self) -> FakePromise:
        self.requests += 1
        return super().estimate()


async def test_the_browser_is_asked_again_after_many_bytes() -> None:
    databases = Counting(quota=10 * ASK_EVERY)
    page = FakePage(databases)
    space = FreeSpace(page.browser)
    await space.ask()
    assert space.estimate() == space.quota == 10 * ASK_EVERY
    space.subtract(ASK_EVERY - 1)
    assert space.estimate() == 9 * ASK_EVERY + 1
    assert databases.requests == 1
    space.subtract(1)
    assert space.estimate() == 9 * ASK_EVERY
    space.estimate()
    await settled(databases)
    assert databases.requests == 2
    assert space.estimate() == 10 * ASK_EVERY, "the answer replaces our count"
    assert page.proxies == set()


async def test_free_space_is_never_negative() -> None:
    space = FreeSpace(FakePage(FakeIndexedDb(quota=100)).browser)
    await space.ask()
    space.subtract(1000)
    assert space.estimate() == 0


class Refusing(FakeIndexedDb):
    def estimate(self) -> FakePromise:
        return FakePromise(error=FakeJsError("TypeError", "a reason"))


async def test_without_an_answer_the_free_space_is_unknown() -> None:
    for manager in (Refusing(), None):
        page = FakePage(FakeIndexedDb())
        space = FreeSpace(replace(page.browser, storage_manager=manager))
        await space.ask()
        assert (space.estimate(), space.quota) == (None, None)
        assert page.proxies == set()
