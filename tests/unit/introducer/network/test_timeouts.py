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
