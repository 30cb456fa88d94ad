import asyncio

from wraft.storage.indexeddb.storage import call_each


async def test_an_exception_is_reported_and_the_others_are_called() -> None:
    reports: list[object] = []
    asyncio.get_running_loop().set_exception_handler(
        lambda _, report: reports.append(report["exception"])
    )
    calls: list[int] = []
    mistake = ValueError("a mistake")

    def bad(_: int) -> None:
        raise mistake

    call_each((calls.append, bad, calls.append), 5)
    assert calls == [5, 5]
    assert reports == [mistake]
