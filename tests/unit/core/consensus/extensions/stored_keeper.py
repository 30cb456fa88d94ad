"""A keeper with a given log, and the messages that a member exchanges with it."""

from collections.abc import Sequence

from tests.unit.core.support import Member, configured, entries, sent
from wraft.core import Role
from wraft.core._consensus.configuration import Configuration
from wraft.core._consensus.effects import Output, PeersChanged
from wraft.core._consensus.log import Snapshot, encode_snapshot
from wraft.core._keeper import Keeper, KeeperReply, KeeperRequest, MemoryKeeperStorage
from wraft.core._types import NOOP, RANDOM_BITS, Entry, Index, Term
from wraft.core._wire.messages import AppendEntries, FetchLog, Header, InstallSnapshot, RequestVote

ONE = Configuration.of(["@0"], "ab")
THREE = Configuration.of(["@0", "@1", "@2"], "ab")
REPLACEMENT = Configuration.of(["@1"], "ab", outgoing=["@0"])
HANDOVER = Configuration.of(["@0"], outgoing="abc", demoted="abc")


class StoredKeeper:
    """A keeper with the configuration as entry 1, then these entries. It hears no leader."""

    def __init__(
        self,
        log: Sequence[Entry] = (),
        configuration: Configuration = ONE,
        *,
        name: str = "@0",
        commit: Index = 0,
        term: Term = 0,
    ) -> None:
        self.name = name
        self.storage = MemoryKeeperStorage()
        stored = (configured(1, 1, configuration), *log)
        self.ask(AppendEntries(term or stored[-1].term, 0, 0, commit, stored))

    def ask(self, request: KeeperRequest) -> KeeperReply:
        reply = Keeper().answer(self.storage, "a", Header("c"), request, 0.0)
        assert reply is not None
        return reply

    def compact(self, snapshot: Snapshot, chunk_bytes: int = 1000) -> None:
        data, term = encode_snapshot(snapshot), self.storage.state.term
        head = (term, snapshot.index, snapshot.term, len(data), self.name.encode())
        for offset in range(0, len(data), chunk_bytes):
            self.ask(InstallSnapshot(*head, offset, data[offset : offset + chunk_bytes]))
        assert self.storage.state.base_index == snapshot.index

    def replies_to(self, out: Output) -> list[KeeperReply]:
        requests = [send.message for send in out.sends if self.name in send.to]
        return [self.ask(request) for request in requests if isinstance(request, KeeperRequest)]


def connect(member: Member, *keepers: StoredKeeper) -> Output:
    return member.step(PeersChanged(frozenset(keeper.name for keeper in keepers)))


def exchange(member: Member, keeper: StoredKeeper, out: Output) -> Output:
    """Let the keeper answer what the member has sent."""
    return member.receive(keeper.name, *keeper.replies_to(out))


def fetch(member: Member, keeper: StoredKeeper) -> Output:
    """Connect, and exchange messages as long as the member fetches. Return its last output."""
    out = connect(member, keeper)
    for _ in range(50):
        if not sent(out, FetchLog):
            return out
        out = exchange(member, keeper, out)
    raise AssertionError("the member fetches forever")


def elect(member: Member, keeper: StoredKeeper) -> Member:
    out = fetch(member, keeper)
    while sent(out, RequestVote):
        out = exchange(member, keeper, out)
    assert member.raft.role is Role.LEADER
    return member


def random_term(election: int, random_part: int = 0) -> Term:
    return election << RANDOM_BITS | random_part


def history(*leaders: tuple[Term, int]) -> list[Entry]:
    """Return the entries from 2 on, of leaders with a term and a number of commands."""
    log: list[Entry] = []
    for term, count in leaders:
        log += [Entry(len(log) + 2, term, NOOP, b""), *entries([term] * count, len(log) + 3)]
    return log
