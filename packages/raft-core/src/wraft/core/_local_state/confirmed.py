"""Awaits a state that the leader has confirmed (`_driver.requests.unconfirmed_reads`)."""

import asyncio
from functools import partial
from typing import Any, Protocol

from wraft.core._checks import checked_timeout
from wraft.core._concurrency.callbacks import resolve
from wraft.core._driver.driver import Driver
from wraft.core._driver.requests.reads import StateCopy
from wraft.core._local_state.replica import LocalReplica
from wraft.core.errors import RaftError


class ConfirmedState(Protocol):
    """A copy of the state, which concurrent reads share."""

    def __call__(self, *, is_private: bool = False) -> LocalReplica[Any]:
        """Return it, with `query` and `active_state` as in `Host`.

        :param is_private: copy it again, for a query that may modify it
        """
        ...


async def confirmed_copy(driver: Driver, seconds: float | None) -> StateCopy | None:
    """Make a linearizable read. Return the copy to use, or None if the state was confirmed then."""
    answered: asyncio.Future[StateCopy | RaftError | None]
    answered = asyncio.get_running_loop().create_future()
    limit = driver.raft.config.propose_timeout if seconds is None else checked_timeout(seconds)
    done = partial(resolve, answered)
    read = driver.read(limit, done, done)
    try:
        answer = await answered
    finally:
        driver.requests.reads.forget(read)
    if isinstance(answer, RaftError):
        raise driver.requests.explain(answer)
    return answer
