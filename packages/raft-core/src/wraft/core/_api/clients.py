"""Support for clients that are not members, such as short-lived scripts.

Such a client batches and retries its commands with `Proposals`, as a member does. It sends each
`Proposed` to any member, which passes it to a `ClientPort` and returns the `Answer`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from wraft.core._consensus.effects import Proposed
from wraft.core._driver.health import active_version
from wraft.core._driver.inbound import propose_for
from wraft.core._types import RequestId, generation_of
from wraft.core._wire.messages import Header

if TYPE_CHECKING:  # A client should not load the algorithm.
    from wraft.core._driver.requests.remote_clients import RemoteClient
    from wraft.core.host import Host


class ClientPort:
    """Accepts one client's batches until `close`.

    :param name: the client's unique name
    :param client: receives the outcomes
    :raises Stopped: the node was never started
    """

    def __init__(self, host: Host[Any], name: str, client: RemoteClient) -> None:
        driver = self._driver = host._started()  # noqa: SLF001 - clients are not public API
        self.name = name
        """The name of the client's session."""
        self._client = client
        driver.requests.clients.add(name, client)

    @property
    def proposed_at(self) -> int:
        """The value for the client to pass to `Proposals.take`. A stale value is safe."""
        return self._driver.machine.sessions.command_count

    @property
    def release(self) -> int:
        """The value for the client to pass to `Proposals.on_release`."""
        return active_version(self._driver.machine, self._driver.health)

    @property
    def window(self) -> int:
        """The value for the client's `Proposals.window`."""
        return self._driver.requests.throttle.window

    @property
    def cluster(self) -> tuple[str, int]:
        """The id of this member's cluster, and its `Configuration.forced_at`.

        The id is "" until the member has joined and received the latest forced recovery's entry.
        """
        raft = self._driver.raft
        configuration = raft.configuration
        if configuration.generation != generation_of(raft.term):
            return "", 0
        header = Header(configuration.cluster, survivor=configuration.survivor)
        return header.cluster_id, configuration.forced_at

    def propose(self, request: RequestId, data: bytes) -> None:
        """Propose a batch that the client's `Proposals` returned. See `Proposed`.

        :raises Stopped: this member has stopped
        :raises StateFailed: this member's replay differed
        """
        propose_for(self._driver, self._client, Proposed(request, data))

    def close(self) -> None:
        """Unregister the client. Commands that it has proposed may still be applied."""
        self._driver.requests.clients.remove(self.name, self._client)
