"""Upgrades of a library that commands call, and the oracle "acknowledged, or loudly refused".

- What a client was told, a value or a refusal, as a result or in a read, holds in every later read
  and in the final states. A member that cannot guarantee it must report an error instead.
- All members serve again, without an operator, once one of them is healthy. If none is, it suffices
  to put back the library of the last leader that served.
- An unrelated upgrade never causes an error. Nor does a harmless one, if members only stop cleanly.
"""

from collections.abc import Callable, Mapping
from functools import partial
from random import Random
from typing import Any, Final, cast

from wraft.core import NodeId
from wraft.core._commands import Outcome
from wraft.core._driver import control, stopping
from wraft.core._driver.driver import Driver
from wraft.core._wire.messages import APPLIED
from wraft.core.errors import RaftError, Refused
from wraft.testing._invariants.base import InvariantViolated
from wraft.testing._simulation.actors.base import Actor
from wraft.testing._simulation.cluster import SimulatedCluster
from wraft.testing._simulation.libraries import (
    FIRST_KEY,
    HARMLESS,
    ORIGINAL,
    UNRELATED,
    UPGRADES,
    Library,
    LibraryLedger,
)
from wraft.testing._simulation.schedule import random_delay

_INVARIANT: Final = "acknowledged or refused"
_POLL: Final = 0.005
"""Seconds between the checks of a member that is stopping."""
_MAX_MEMBERS: Final = 6


class LibraryClients(Actor):
    """Clients that store keys, directly or through queues, and read them back."""

    def __init__(self, cluster: SimulatedCluster) -> None:
        super().__init__(cluster)
        self._last_key = FIRST_KEY
        self._told: dict[int, int | None] = {}
        """The value of each key, or None if it was refused."""
        self.after_next_result: list[Callable[[], None]] = []

    def start(self) -> None:
        if self._profile.upgrade_every:
            for name in self._cluster.members:
                self.connect(name)
            self._repeat_at_member("store", self._profile.write_every / 2, self._store)
            self._repeat_at_member("load", self._profile.read_every / 2, self._load)

    def connect(self, name: NodeId) -> None:
        """Receive the results of a member's queue."""
        self._cluster.members[name].on_queue_result = partial(self._on_result, name)

    def _store(self, name: NodeId, rng: Random) -> None:
        member = self._cluster.members[name]
        is_queued = rng.random() < 0.3
        for _ in range(rng.choice([1, 1, 2, 5])):
            if member.running:
                self._last_key = key = self._last_key + rng.randint(1, 6)
                self._cluster.record("store", key, "at", name, "queued" * is_queued)
                if is_queued:
                    member.enqueue(key)
                else:
                    member.submit(key, partial(self._on_reply, name, key))

    def _on_reply(self, name: NodeId, key: int, reply: Outcome | RaftError) -> None:
        if isinstance(reply, Outcome):
            member = self._cluster.members[name]
            self._tell(name, key, member.position(reply) if reply.status == APPLIED else None)

    def _on_result(self, name: NodeId, key: int, result: Any) -> None:
        if isinstance(result, int | Refused):
            self._tell(name, key, result if isinstance(result, int) else None)

    def _tell(self, name: NodeId, key: int, value: int | None) -> None:
        cluster = self._cluster
        cluster.record("key refused" if value is None else "key stored", key, value, "at", name)
        if key in self._told:  # A read has seen it, or a queue reports it again after a crash.
            cluster.check(self._compare, name, {key: self._told[key]}, {key: value})
        self._told.setdefault(key, value)
        while self.after_next_result:
            cluster.schedule.after(0.0, self.after_next_result.pop())
        if self._events.active and (reader := cluster.pick(self._events.rng(f"load {key}"))):
            cluster.schedule.after(0.0, self._load, reader)

    def _load(self, name: NodeId, _rng: Random | None = None) -> None:
        member = self._cluster.members[name]
        if member.running:
            member.read(partial(self._on_read, name, self._told.copy()))

    def _on_read(
        self, name: NodeId, told: Mapping[int, int | None], error: RaftError | None
    ) -> None:
        self._cluster.record("keys read" if error is None else "keys not read", "at", name)
        if error is None:
            values = self._values(name)
            self._cluster.check(self._compare, name, told, values)
            seen = {key: self._told.setdefault(key, value) for key, value in values.items()}
            self._cluster.check(self._compare, name, seen, values)

    def _values(self, name: NodeId) -> Mapping[int, int]:
        return cast("LibraryLedger", self._cluster.members[name].ledger).values

    def _compare(
        self, name: NodeId, told: Mapping[int, int | None], values: Mapping[int, int | None]
    ) -> None:
        for key, expected in told.items():
            if (value := values.get(key)) != expected:
                message = f"{name} has {value} for {key}, but a client was told {expected}"
                raise InvariantViolated(_INVARIANT, message)

    def check(self) -> None:
        """Check the final states.

        :raises InvariantViolated: one contradicts what a client was told, or another state
        """
        running = self._cluster.running
        for name in running:
            self._compare(name, self._told, self._values(name))
            if self._values(name) != self._values(running[0]):
                raise InvariantViolated(_INVARIANT, f"{name} and {running[0]} end with other keys")


class Upgrades(Actor):
    """Restarts members with one other version of the library, and sometimes with the original."""

    def __init__(self, cluster: SimulatedCluster, clients: LibraryClients) -> None:
        super().__init__(cluster)
        self._clients = clients
        self._is_gentle = not self._profile.crash_every
        """Whether members only stop cleanly, one at a time."""
        rng = self._events.rng("library")
        self._library = HARMLESS if self._is_gentle else rng.choice(UPGRADES)
        self._stopping: set[NodeId] = set()

    def start(self) -> None:
        self._repeat_at_member("upgrade", self._profile.upgrade_every, self._upgrade)

    def _upgrade(self, name: NodeId, rng: Random) -> None:
        cluster = self._cluster
        if self._is_gentle and (self._stopping or len(cluster.running) < len(cluster.members)):
            return
        library = ORIGINAL if rng.random() < 0.25 else self._library
        cluster.record(f"library: {library.name}", name)
        if not self._is_gentle and self._library is not UNRELATED:
            cluster.corrupted.update(cluster.members)
        kind = 1.0 if self._is_gentle else rng.random()
        if kind < 0.15 and len(cluster.members) < _MAX_MEMBERS:
            cluster.record("empty member")
            cluster.add_new_member(0.0)
            *_, name = cluster.members
            self._clients.connect(name)
            cluster.members[name].library = library
            if cluster.corrupted:
                cluster.corrupted.add(name)
            return
        if kind < 0.3:
            self._clients.after_next_result.append(partial(self._crash_all, library, rng))
            return
        for victim in cluster.started if kind < 0.4 else [name]:
            cluster.members[victim].library = library
            down = random_delay(rng, self._profile.down_time)
            if not self._is_gentle and rng.random() < 0.5:
                cluster.crash(victim)
                cluster.restart_later(victim, down)
            else:
                self._stop_cleanly(victim, down)

    def _crash_all(self, library: Library, rng: Random) -> None:
        """Crash all members before their leader has marked its last command."""
        cluster = self._cluster
        if self._events.active:
            for name in cluster.started:
                cluster.members[name].library = library
                cluster.crash(name)
                cluster.restart_later(name, random_delay(rng, self._profile.down_time))

    def _stop_cleanly(self, name: NodeId, down: float) -> None:
        """Take the steps of `Node.stop`."""
        cluster = self._cluster
        member = cluster.members[name]
        driver = member.driver
        if driver is None or not member.running or name in self._stopping:
            return
        self._stopping.add(name)
        cluster.record("clean stop", name)
        timeout = cluster.config.election_timeout

        def wait(is_done: Callable[[], bool], then: Callable[[], None], end: float) -> None:
            if member.driver is not driver:
                self._stopping.discard(name)
            elif member.paused or not (is_done() or cluster.now >= end):
                cluster.schedule.after(_POLL, wait, is_done, then, end)
            else:
                then()

        def transfer() -> None:
            replies: list[object] = []
            if driver.error is None and driver.raft.leadership is not None:
                control.transfer_leadership(driver, None, timeout, replies.append)
                wait(lambda: bool(replies), step_down, cluster.now + timeout)
            else:
                step_down()

        def step_down() -> None:
            stopping.step_down(driver)
            control.request_snapshot(driver)
            writes, outbox = driver.raft.pending_writes, driver.peers.outbox
            wait(lambda: outbox.durable_write >= writes.last_write, stop, cluster.now + timeout)

        def stop() -> None:
            self._stopping.discard(name)
            cluster.crash(name, clean=True)
            cluster.schedule.after(down * self._events.active, cluster.start, name)

        stopping.close_term(driver)
        wait(
            lambda: stopping.is_term_closed(driver),
            transfer,
            cluster.now + stopping.closing_timeout(driver),
        )

    def _drivers(self) -> list[Driver]:
        members = self._cluster.members.values()
        return [member.driver for member in members if member.running and member.driver]

    @property
    def have_ended(self) -> bool:
        """Whether no member is still stopping."""
        return not self._stopping

    def do_all_serve(self) -> bool:
        """Whether the marks confirm every member's state."""
        return not any(driver.trust.why_no_snapshot() for driver in self._drivers())

    def have_digests_matched(self) -> bool:
        """Whether a digest confirms every member's last command."""
        evidence = [driver.machine.evidence for driver in self._drivers()]
        return self.do_all_serve() and all(each.changed <= each.digested for each in evidence)

    def do_all_refuse(self) -> bool:
        """Whether every member reports that its replay differs, or is in doubt."""
        return all(driver.health.replay_error for driver in self._drivers())

    def revert(self) -> None:
        """Restart all members with the library of the last leader that served."""
        cluster = self._cluster
        _, library = max(
            (member.last_served for member in cluster.members.values()), key=lambda pair: pair[0]
        )
        cluster.record("library reverted", library.name)
        for name, member in cluster.members.items():
            member.library = library
            cluster.crash(name, clean=True)
