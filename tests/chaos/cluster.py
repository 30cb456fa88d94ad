"""The cluster under test: its members, their introducer, and whether they are healthy."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress

from tests.chaos.app.src.chaos.link_faults import Blocked
from tests.chaos.members.member import START_SECONDS, Invitation, Member, Unavailable
from tests.chaos.plan import MemberKind
from tools.harness.introducer import IntroducerProcess
from wraft.core import Role, Status

POLL_SECONDS = 0.3
REPLACE_SECONDS = 90.0
MAX_LAG = 100
"""The number of entries that a healthy member may be behind the leader."""


class Cluster:
    """All members; methods name a member by its number.

    :param voters: the number of voters that a healthy cluster has
    """

    def __init__(
        self,
        members: Sequence[Member],
        invitation: Invitation,
        introducer: IntroducerProcess,
        *,
        voters: int,
    ) -> None:
        self.members = members
        self.invitation = invitation
        self.introducer = introducer
        self.statuses: dict[int, Status] = {}
        """The members that answered the last `update`."""
        self._voters = voters
        self._ids: dict[int, str] = {}
        self._blocked: dict[tuple[int, int], bool] = {}
        """For each sender and receiver: whether messages are delayed, and not dropped."""

    async def start(self) -> None:
        """Bootstrap with the first member, and let the others join.

        :raises Unavailable: the cluster did not become healthy
        """
        first, *others = self.members
        await first.bootstrap()
        for other in others:
            await other.start()
        await self.wait_until(self.is_healthy, START_SECONDS * 2, "all members to join")

    async def kill(self) -> None:
        """Kill all processes."""
        for member in self.members:
            with suppress(Exception):
                await member.resume()
            await member.kill()
        self.introducer.kill()

    # --- health ---------------------------------------------------------------------------------

    async def update(self) -> None:
        """Ask all members for their status."""

        async def ask(number: int) -> None:
            try:
                status = await self.members[number].status()
            except Unavailable:
                self.statuses.pop(number, None)
                return
            self.statuses[number] = status
            self._ids[number] = status.node_id

        await asyncio.gather(*(ask(number) for number in range(len(self.members))))

    @property
    def leader(self) -> Status | None:
        """The leader with the latest term."""
        leaders = [status for status in self.statuses.values() if status.role is Role.LEADER]
        return max(leaders, key=lambda status: status.term, default=None)

    def error(self, number: int) -> str:
        """Return why the member was not healthy at the last update; "" if it was."""
        status, leader = self.statuses.get(number), self.leader
        if status is None:
            return "it does not answer"
        if status.error is not None:
            return status.error
        if leader is None or status.leader != leader.node_id:
            return "it knows no leader"
        if status.recovering or status.node_id in leader.recovery.recovering_members:
            return "it is recovering"
        if len(leader.voters) < self._voters or not leader.configuration.settled:
            return f"the leader has {len(leader.voters)} voters"
        if status.node_id not in (*leader.voters, *leader.learners):
            return "it is not in the configuration"
        if status.applied_index < leader.commit_index - MAX_LAG:
            return "it is behind"
        return ""

    def is_healthy(self) -> bool:
        """Return whether all members were healthy at the last update."""
        return not any(self.error(number) for number in range(len(self.members)))

    def is_equal(self) -> bool:
        """Return whether all members were healthy and had applied the same entries."""
        indices = {status.applied_index for status in self.statuses.values()}
        return self.is_healthy() and len(indices) == 1

    async def wait_until(self, condition: Callable[[], bool], seconds: float, what: str) -> None:
        """Update until the condition is true.

        :param what: what is waited for, for the error
        :raises Unavailable: it did not become true in time
        """
        end = time.monotonic() + seconds
        while True:
            await self.update()
            if condition():
                return
            if time.monotonic() > end:
                raise Unavailable(f"waited {seconds:.0f} s for {what}: {self.describe()}")
            await asyncio.sleep(POLL_SECONDS)

    def describe(self) -> str:
        """Describe the health of all members in one line."""
        return "; ".join(
            f"{member.name}: {self.error(number) or 'healthy'}"
            for number, member in enumerate(self.members)
        )

    # --- faults ---------------------------------------------------------------------------------

    async def block(self, links: Collection[tuple[int, int]], *, delay: bool = False) -> None:
        """Drop the messages from the first to the second member of each pair.

        :param delay: deliver them when the pair is unblocked
        """
        self._blocked.update(dict.fromkeys(links, delay))
        await self._apply_blocked()

    async def unblock(self, links: Collection[tuple[int, int]]) -> None:
        """End `block` for these pairs."""
        for link in links:
            self._blocked.pop(link, None)
        await self._apply_blocked()

    async def _apply_blocked(self) -> None:
        def blocked_by(number: int) -> Blocked:
            ids: dict[bool, set[str]] = {False: set(), True: set()}
            for (sender, peer), delay in self._blocked.items():
                if sender == number and peer in self._ids:
                    ids[delay].add(self._ids[peer])
            return Blocked(dropped=frozenset(ids[False]), delayed=frozenset(ids[True]))

        await asyncio.gather(
            *(member.block(blocked_by(number)) for number, member in enumerate(self.members))
        )

    def links_of(self, number: int) -> set[tuple[int, int]]:
        """Return the pairs of a member and each other one, in both directions."""
        others = set(range(len(self.members))) - {number}
        return {(number, other) for other in others} | {(other, number) for other in others}

    def id_of(self, number: int) -> str:
        """Return the id that the member had when it last answered."""
        return self._ids[number]

    async def replace(self, number: int, old: str) -> None:
        """Replace id `old` in the configuration by the new id that the member has got.

        The leader does so automatically for a process, whose name is unchanged. A window that
        was closed has lost its name, so an operator must do it.

        :raises Unavailable: it did not happen in time
        """
        if self.members[number].kind is MemberKind.HEADLESS:

            def is_replaced() -> bool:
                return self.leader is not None and old in self.leader.configuration.tombstones

            await self.wait_until(is_replaced, REPLACE_SECONDS, f"{old} to be replaced")
            return
        end = time.monotonic() + REPLACE_SECONDS
        while time.monotonic() < end:
            await self.update()
            status = self.statuses.get(number)
            if status is not None and status.node_id != old:
                for other, member in enumerate(self.members):
                    if other != number and await _replaced(member, old, status.node_id):
                        return
            await asyncio.sleep(POLL_SECONDS)
        raise Unavailable(f"{self.members[number].name} was not replaced: {self.describe()}")


async def _replaced(member: Member, old: str, new: str) -> bool:
    try:
        return (await member.replace(old, new)).outcome == "done"
    except Unavailable:
        return False
