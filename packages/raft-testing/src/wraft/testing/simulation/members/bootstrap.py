"""Makes the members of a simulated cluster, and the first records in their journals."""

from collections.abc import Mapping, Sequence
from random import Random
from typing import Final

from wraft.core.config import Config
from wraft.core.configuration.configuration import Configuration, encode_configuration
from wraft.core.journal.records import BOOTSTRAP_TERM, bootstrap_record, first_record
from wraft.core.state_machine.apply_types import supported_version
from wraft.core.types import NodeId
from wraft.core.wire.entries import CONFIGURATION, Entry
from wraft.core.wire.record_codec import encode_record
from wraft.core.wire.records import Step
from wraft.testing.simulation.members.clock import MemberClock
from wraft.testing.simulation.members.environment import Environment
from wraft.testing.simulation.members.member import SimulatedMember
from wraft.testing.simulation.members.programs import PROGRAMS
from wraft.testing.simulation.members.storage import SimulatedStorage
from wraft.testing.simulation.members.timed_ledger import TimedLedger
from wraft.testing.simulation.profile import Profile
from wraft.testing.simulation.random_events import RandomEvents, random_delay
from wraft.testing.simulation.schedule import Schedule

_CLUSTER: Final = "c"


def new_member(
    name: NodeId,
    *,
    profile: Profile,
    config: Config,
    schedule: Schedule,
    events: RandomEvents,
    environment: Environment,
) -> SimulatedMember:
    """Make a member that has never started. Its journal has only its id."""
    rng = events.rng(name)
    crash_rng = Random(rng.random())
    storage = SimulatedStorage(
        name, schedule, crash_rng, may_tear=rng.random() < profile.torn_writes
    )
    if rng.random() < profile.asynchronous_storage:
        delays = Random(rng.random())
        storage.delay = lambda: _write_delay(storage, profile, delays)
    storage.lossy = bool(profile.lossy_storage) and rng.random() < profile.lossy_storage
    storage.store(first_record(name))
    clock = MemberClock(name, schedule, events, drift=profile.clock_drift)
    member = SimulatedMember(
        name, config, storage=storage, clock=clock, environment=environment, rng=rng
    )
    member.counts_starts = bool(profile.clone_every)
    if profile.update_every:
        member.program = PROGRAMS[0]
    elif profile.state_timers:
        member.program = TimedLedger
    return member


def _write_delay(storage: SimulatedStorage, profile: Profile, rng: Random) -> float:
    if storage.stalled:
        return rng.uniform(1.0, 3.0) * profile.slow_storage_length
    return random_delay(rng, profile.slow_write_delay if storage.slow else profile.write_delay)


def bootstrap(members: Mapping[NodeId, SimulatedMember], voters: Sequence[NodeId]) -> None:
    """Store the first configuration of a cluster in the journals of its voters."""
    version = supported_version(members[voters[0]].program())
    configuration = Configuration(tuple(sorted(voters)), cluster=_CLUSTER, state_version=version)
    data = encode_configuration(configuration)
    entry = Entry(1, BOOTSTRAP_TERM, CONFIGURATION, data)
    record = encode_record(Step(2, BOOTSTRAP_TERM, None, 0, (entry,)))
    for name in voters:
        members[name].storage.store(
            bootstrap_record(name, _CLUSTER, version) if len(voters) == 1 else record
        )
