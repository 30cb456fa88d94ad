"""Operators that change the members, transfer leadership, and update the members' programs."""

from functools import partial
from random import Random

from msgspec.structs import replace

from wraft.core import NodeId
from wraft.core._consensus.configuration import Configuration
from wraft.core._driver import control, stopping
from wraft.core._driver.driver import Driver
from wraft.core._wire.messages import MembersChange
from wraft.testing._simulation.actors.base import Actor
from wraft.testing._simulation.cluster import SimulatedCluster
from wraft.testing._simulation.profiles import CHANGE_TIMEOUT
from wraft.testing._simulation.programs import EDITS, PROGRAMS, FirstProgram, is_deep
from wraft.testing._simulation.schedule import random_delay


class Operators(Actor):
    """Requests membership changes and leadership transfers at random members."""

    def start(self) -> None:
        profile = self._profile
        self._events.repeat("change", profile.change_members_every, self._change_members)
        self._events.repeat("transfer", profile.transfer_every, self._transfer)

    def _pick(self, rng: Random) -> Driver | None:
        """Pick a running member. Leaders are more likely."""
        names = self._cluster.running
        leaders = self._cluster.leaders
        if leaders and rng.random() < 0.5:
            names = [name for name in names if name in leaders]
        return self._cluster.members[rng.choice(names)].driver if names else None

    def _change_members(self, rng: Random) -> None:
        driver = self._pick(rng)
        if driver is None or not driver.raft.configuration.members:
            return
        cluster = self._cluster
        raft = driver.raft
        change = self._random_change(raft.configuration, rng)
        if cluster.history_of(raft.node_id) is not cluster.histories[-1]:
            # Old members that have removed the survivor would ignore the new generation forever.
            change = replace(change, remove=())
        if change.add or change.remove:
            value = None if change.remove else b"%d" % raft.commit_index
            change = replace(change, metadata=((raft.node_id, value),), by="an operator")
        expected = raft.configuration_index if rng.random() < 0.3 else 0
        cluster.record("change", raft.node_id, change)
        timeout = CHANGE_TIMEOUT
        control.change_members(
            driver, change, expected, timeout, partial(self._record_end, "change")
        )

    def _random_change(self, configuration: Configuration, rng: Random) -> MembersChange:
        """Choose new voters; the old ones become learners, and sometimes one is removed."""
        cluster = self._cluster
        present = sorted(set(cluster.members) - cluster.retired - set(configuration.tombstones))
        size = rng.choice([n for n in (1, 2, 3, 3, 5) if n <= len(present)])
        voters = set(rng.sample(present, size))
        remove: set[NodeId] = set()
        if len(present) > cluster.profile.members and rng.random() < 0.3:
            remove = {rng.choice(sorted(configuration.replicas or present))} - voters
        if configuration.keepers:
            return MembersChange(remove=tuple(remove))
        demote = set(configuration.voters) - voters - remove
        target = rng.choice([0, 1, 3, 5]) if rng.random() < 0.3 else None
        return MembersChange(
            add=tuple(sorted(voters - set(configuration.voters))),
            demote=tuple(sorted(demote)),
            remove=tuple(sorted(remove)),
            target_size=target,
        )

    def _transfer(self, rng: Random) -> None:
        driver = self._pick(rng)
        if driver is None:
            return
        to = rng.choice([None, *self._cluster.members])
        self._cluster.record("transfer", driver.raft.node_id, to)
        timeout = self._cluster.config.propose_timeout
        control.transfer_leadership(driver, to, timeout, partial(self._record_end, "transfer"))


_DOWNGRADES = 0.2
"""The probability that a member restarts with an older program."""


class Updates(Actor):
    """Restarts members with different program versions while clients write."""

    def start(self) -> None:
        self._repeat_at_member("update", self._profile.update_every, self._update)

    def _update(self, name: NodeId, rng: Random) -> None:
        cluster = self._cluster
        member = self._cluster.members[name]
        now = PROGRAMS.index(member.program)
        new = max(now - 1, 0) if rng.random() < _DOWNGRADES else min(now + 1, len(PROGRAMS) - 1)
        member.program = PROGRAMS[new]
        cluster.record("update" if new > now else "older program", name, new + 1)
        cluster.crash(name, clean=True)
        cluster.restart_later(name, rng.random() * cluster.profile.down_time)

    def finish(self) -> None:
        """Stop every member that runs an older program, so that it restarts with the newest."""
        _stop_others(self._cluster, PROGRAMS[-1])

    def have_switched(self) -> bool:
        """Whether the newest release applies the commands on all members."""
        members = self._cluster.members.values()
        return all(isinstance(member.ledger, PROGRAMS[-1]) for member in members if member.running)

    def able_member(self) -> NodeId | None:
        """Return a voter that can apply the whole log; None if there is none.

        If there is one, the cluster must serve its clients, whichever programs the others run.
        """
        rafts = [member.raft for member in self._cluster.members.values() if member.raft]
        newest = max(rafts, key=lambda raft: (raft.log.last_term, raft.log.last_index))
        number = _newest_release(self._cluster)
        writes = range(2 * self._cluster.counts["write"])
        if self._profile.update_every and any(map(is_deep, writes)):
            number = PROGRAMS[-1].number  # Only the newest program can apply these writes.
        voters = [raft for raft in rafts if raft.node_id in newest.configuration.voters]
        return next(
            (raft.node_id for raft in voters if raft.releases.release_number >= number), None
        )


_CLEAN_STOP = 0.02
"""Seconds in which a stopping member can store its digest and snapshot."""


class Edits(Actor):
    """A careless author deploys edits and releases, in turn or together, and abandons some."""

    def start(self) -> None:
        self._events.repeat("edit", self._profile.edit_every, self._deploy)
        self._repeat_at_member("clean-stop", 2 * self._profile.edit_every, self._leave)

    def _deploy(self, rng: Random) -> None:
        cluster = self._cluster
        active = _newest_release(cluster)
        choices = {
            "edit": EDITS,
            "release": PROGRAMS[active:] or PROGRAMS,
            "rollback": PROGRAMS[active - 1 : active],
        }
        (event,) = rng.choices(list(choices), weights=(2, 3, 1))
        program = rng.choice(choices[event])
        names = rng.sample(list(cluster.members), len(cluster.members))
        if rng.random() < 0.25:
            del names[rng.randrange(1, len(names)) :]
            cluster.record("deployment abandoned")
        gap = rng.choice([0.0, 0.0, 0.1, 0.4])
        grace = rng.choice([0.0, _CLEAN_STOP])
        cluster.record(event, program.__name__, names, gap, grace)
        for turn, name in enumerate(names):
            cluster.schedule.after(turn * gap, self._install, name, program, grace)

    def _install(self, name: NodeId, program: type[FirstProgram], grace: float) -> None:
        if self._events.active:
            self._cluster.members[name].program = program
            self._restart(name, grace, 0.05)

    def _leave(self, name: NodeId, rng: Random) -> None:
        self._cluster.record("clean stop", name)
        self._restart(name, _CLEAN_STOP, random_delay(rng, 2 * self._profile.down_time))

    def _restart(self, name: NodeId, grace: float, down: float) -> None:
        """Restart a member. With seconds of `grace`, stop like `wraft run`."""
        member = self._cluster.members[name]
        if grace and member.driver and member.running and not member.paused:
            stopping.step_down(member.driver)
            member.take_snapshot()
        self._cluster.schedule.after(grace, self._stop, name, down)

    def _stop(self, name: NodeId, down: float) -> None:
        if self._events.active:
            self._cluster.crash(name)
            self._cluster.restart_later(name, down)

    def revert(self) -> None:
        """Put the code of the cluster's release back on all members."""
        _stop_others(self._cluster, PROGRAMS[_newest_release(self._cluster) - 1])


def _stop_others(cluster: SimulatedCluster, program: type[FirstProgram]) -> None:
    """Stop the members that run another program, so that they restart with this one."""
    for name, member in cluster.members.items():
        member.program = program
        if type(member.own_ledger) is not program:
            cluster.crash(name, clean=True)


def _newest_release(cluster: SimulatedCluster) -> int:
    """Return the number of the newest release in any member's log."""
    members = cluster.members.values()
    stored = [
        configuration
        for member in members
        for _, configuration in member.storage.durable.configurations()
    ]
    current = [member.raft.configuration for member in members if member.raft]
    return max(
        configuration.release.number for configuration in stored + current if configuration.release
    )
