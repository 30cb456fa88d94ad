import asyncio
from collections.abc import Callable, Iterator

import anyio
import pytest

from tests.unit.introducer.clients import TIMEOUT
from wraft.introducer.network.timeouts import Timeouts


class Owner:
    def __init__(self, name: str) -> None:
        self.name = name
        self.timeouts: Timeouts[Owner] | None = None


class Ended:
    """The names of the owners whose timers have ended, in order."""

    def __init__(self) -> None:
        self.names: list[str] = []
        self._event = anyio.Event()

    def __call__(self, owner: Owner) -> None:
        self.names.append(owner.name)
        self._event.set()

    async def until(self, condition: Callable[[list[str]], bool]) -> list[str]:
        with anyio.fail_after(TIMEOUT):
            while not condition(self.names):
                await self._event.wait()
                self._event = anyio.Event()
        return self.names


@pytest.fixture
def owners() -> Iterator[Owner]:
    return (Owner(str(number)) for number in range(1000))


async def test_timers_end_in_the_order_in_which_they_were_started(owners: Iterator[Owner]) -> None:
    ended = Ended()
    timeouts = Timeouts(0.001, ended)
    for owner in owners:
        timeouts.start(owner)
    names = await ended.until(lambda names: len(names) == 1000)
    assert names == [str(number) for number in range(1000)]


async def test_a_new_timer_replaces_the_one_before(owners: Iterator[Owner]) -> None:
    ended = Ended()
    short, long = Timeouts(0.001, ended), Timeouts(3600.0, ended)
    moved, restarted, stopped, last = (next(owners) for _ in range(4))
    for owner in (moved, restarted, stopped, last):
        short.start(owner)
    long.start(moved)
    short.start(restarted)
    short.stop(stopped)
    assert await ended.until(lambda names: len(names) == 2) == [last.name, restarted.name]
    assert moved.timeouts is long
    assert last.timeouts is None
    long.cancel()
    assert moved.timeouts is None


async def test_an_owner_can_start_its_timer_again_when_it_ends(owners: Iterator[Owner]) -> None:
    owner = next(owners)
    ended = Ended()

    def again(owner: Owner) -> None:
        ended(owner)
        timeouts.start(owner)

    timeouts = Timeouts(0.001, again)
    timeouts.start(owner)
    await ended.until(lambda names: len(names) >= 3)
    timeouts.cancel()


async def test_an_error_at_the_end_of_a_timer_does_not_stop_the_others(
    owners: Iterator[Owner],
) -> None:
    errors: list[object] = []
    asyncio.get_running_loop().set_exception_handler(
        lambda _, context: errors.append(context["exception"])
    )
    ended, bug = Ended(), RuntimeError("a bug")

    def on_timeout(owner: Owner) -> None:
        if owner.name == "0":
            raise bug
        ended(owner)

    timeouts = Timeouts(0.001, on_timeout)
    timeouts.start(next(owners))
    timeouts.start(next(owners))
    assert await ended.until(bool) == ["1"]
    assert errors == [bug]
