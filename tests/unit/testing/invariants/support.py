"""Members, logs and journals in any state, for the tests of the invariants."""

from math import inf

from msgspec import Struct

from wraft.core import Config, Role
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Output, Write
from wraft.core._consensus.extension_state import Amnesia
from wraft.core._consensus.log import Log
from wraft.core._consensus.progress import PeerProgress
from wraft.core._consensus.state import Leadership
from wraft.core._types import COMMAND, Entry
from wraft.core._wire.records import Step
from wraft.testing._invariants.base import Durable

ABC = Configuration.of("abc")


class FakeMember(Struct):
    """A `MemberView`."""

    node_id: str = "a"
    role: Role = Role.FOLLOWER
    term: int = 1
    voted_for: str | None = None
    leader: str | None = None
    commit_index: int = 0
    durable_index: int = 0
    log: Log = Log()
    configuration: Configuration = ABC
    configuration_index: int = 1
    tombstones: frozenset[str] = frozenset()
    removed: bool = False
    now: float = 0.0
    config: Config = Config()
    progress: dict[str, PeerProgress] = {}
    recovering: bool = False
    memory_epoch: int = 0

    @property
    def leadership(self) -> Leadership:
        return Leadership(
            term_start=1,
            progress=self.progress,
            unapplied_bytes=0,
            heartbeat_deadline=0.0,
        )

    @property
    def amnesia(self) -> Amnesia:
        return Amnesia(self.recovering, self.memory_epoch)


def leader(node_id: str, term: int, **state: object) -> FakeMember:
    return FakeMember(node_id, Role.LEADER, term, node_id, **state)  # type: ignore[arg-type]


def entry(index: int, term: int, data: bytes = b"x", kind: int = COMMAND) -> Entry:
    return Entry(index, term, kind, data)  # type: ignore[arg-type]


def log(*terms: int) -> Log:
    return Log([entry(index, term) for index, term in enumerate(terms, 1)])


def durable(node_id: str, *terms: int, term: int = 0, vote: str | None = None) -> Durable:
    """The durable state of a member whose entries have these terms."""
    state = Durable(node_id)
    entries = tuple(entry(index, of) for index, of in enumerate(terms, 1))
    state.add(Step(2, term or max(terms, default=0), vote, 0, entries))
    return state


def wrote(*entries: Entry, truncate_from: int = 0) -> Output:
    return Output(inf, write=Write(1, 1, None, truncate_from, entries, False))


NOTHING = Output(inf)
