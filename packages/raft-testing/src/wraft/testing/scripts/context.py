"""The state of one script: its cluster, and what has been written about it."""

from collections.abc import Iterable, Iterator

import msgspec

from wraft.core.config import Config
from wraft.core.types import NodeId, RequestId, Term
from wraft.testing.scripts import notation
from wraft.testing.scripts.cluster import ScriptedCluster


class ScriptContext:
    """What the commands of one script share. The first command that needs the cluster makes it."""

    def __init__(self) -> None:
        self.members: list[NodeId] = []
        self.voters: list[NodeId] | None = None
        self.learners: list[NodeId] = []
        self.logs: dict[NodeId, list[Term]] = {}
        self.terms: dict[NodeId, Term] = {}
        self.config: dict[str, str] = {}
        self._cluster: ScriptedCluster | None = None
        self._written: dict[NodeId, tuple[str, str]] = {}
        """By member: its state and configuration as they were written last."""
        self._count = 0
        self._open: dict[tuple[NodeId, RequestId | str], str] = {}
        """The names of the requests without a result."""

    @property
    def cluster(self) -> ScriptedCluster:
        """The cluster.

        :raises ValueError: there are no members, or a setting is invalid
        """
        if self._cluster is None:
            if not self.members:
                raise ValueError("name the members first: members a b c")
            voters = self.voters
            if voters is None:
                voters = [name for name in self.members if name not in self.learners]
            self._cluster = ScriptedCluster(
                self.members,
                voters=voters,
                learners=self.learners,
                logs=self.logs,
                terms=self.terms,
                config=msgspec.convert(self.config, Config, strict=False),
            )
            self._written = {member: self.describe(member) for member in self.members}
        return self._cluster

    def require_setup(self) -> None:
        """Check that the cluster does not exist yet.

        :raises ValueError: it exists
        """
        if self._cluster is not None:
            raise ValueError("this command must come before all others")

    def add_request(self, member: NodeId, request: RequestId | str, kind: str) -> str:
        """Name a request. Its result appears under that name as soon as there is one."""
        self._count += 1
        self._open[member, request] = f"{kind} {self._count}"
        return f"{kind} {self._count} at {member}"

    def drop_requests(self, members: Iterable[NodeId]) -> None:
        """Forget the requests at crashed members: they get no result."""
        for member, request in list(self._open):
            if member in members:
                del self._open[member, request]

    def describe(self, member: NodeId) -> tuple[str, str]:
        """Return a member's state and configuration as text."""
        if not self.cluster.is_running(member):
            return "is stopped", ""
        raft = self.cluster.raft(member)
        return notation.member(raft), notation.configuration(raft.configuration)

    def changes(self) -> Iterator[str]:
        """Describe the members that have changed since the last command, and the new results."""
        if self._cluster is None:
            return
        for member, (state, configuration) in self._written.items():
            now = self.describe(member)
            if now[0] != state:
                yield f"{member} {now[0]}"
            if now[1] != configuration and now[1] and configuration:
                yield f"{member} uses {now[1]}"
            self._written[member] = now
        for (member, request), name in list(self._open.items()):
            result = self._result(self._cluster, member, request)
            if result is not None:
                del self._open[member, request]
                yield f"{name}: {result}"

    @staticmethod
    def _result(cluster: ScriptedCluster, member: NodeId, request: RequestId | str) -> str | None:
        if isinstance(request, str):
            reply = cluster.reply(member, request)
            return None if reply is None else notation.reply(reply)
        answer = cluster.answer(member, request)
        if answer is not None:
            return notation.answer(answer)
        seen = cluster.seen(member, request)
        return None if seen is None else notation.seen(seen)
