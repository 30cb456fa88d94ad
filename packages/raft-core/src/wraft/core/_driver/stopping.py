"""The steps of a clean stop, which leaves no command whose effect only this member knows.

Call `close_term`, wait for `is_term_closed`, transfer the leadership, and then call `step_down`.
"""

from typing import Final

from wraft.core._consensus.effects import Closing, StepDown
from wraft.core._consensus.quorum import is_quorum
from wraft.core._driver.driver import Driver
from wraft.core._types import Role

_CLOSING_TIMEOUTS: Final = 4


def close_term(driver: Driver) -> None:
    """Whenever this member leads, accept no more commands, and mark the last ones."""
    driver.parts.marks.is_closing = True
    if driver.raft.leadership is not None:
        driver.put(Closing())


def is_term_closed(driver: Driver) -> bool:
    """Whether waiting after `close_term` would confirm nothing more.

    A leader keeps waiting without a majority, which may be about to reconnect.
    """
    raft = driver.raft
    if driver.health.error:
        return True
    if raft.leadership is None:
        may_elect = is_quorum(raft.configuration, raft.connected | {raft.node_id})
        return not (may_elect and driver.parts.marks.awaits_successor)
    return driver.parts.marks.is_complete and raft.applied_index == raft.log.last_index


def closing_timeout(driver: Driver) -> float:
    """Return the seconds to wait for `is_term_closed`. They allow for an election."""
    return _CLOSING_TIMEOUTS * driver.raft.config.election_timeout


def step_down(driver: Driver) -> bool:
    """If this member is the leader, ask another voter to start an election.

    Returns whether a voter was asked. This is meant for a member that is about to stop, so it
    also persists the commit index and a digest. In other cases, use `transfer_leadership`.
    """
    was_leader = driver.raft.role is Role.LEADER
    if driver.error is None and not (driver.is_pumping or driver.parts.marks.is_complete):
        driver.parts.marks.mark_all()
        driver.pump()  # Send the mark before the successor is asked to campaign.
    driver.put(StepDown())
    if driver.error is None and not driver.is_pumping:
        driver.parts.recorded.record_before_stop()
    return was_leader and driver.raft.role is not Role.LEADER
