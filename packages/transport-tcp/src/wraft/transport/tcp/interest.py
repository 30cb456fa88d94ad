"""Which peers a member needs a connection to: see wraft.core's `SelectiveTransport`."""

from collections.abc import Collection


class Interest:
    """The peers that this member needs, and whether it accepts others.

    :param patience: seconds without a needed peer after which the member connects to all: it may
        know old ones only
    """

    def __init__(self, patience: float) -> None:
        self._patience = patience
        self._needed: frozenset[str] | None = None
        self._accepts_others = True
        self._lonely_since: float | None = None

    def choose(self, needed: frozenset[str] | None, *, accept_others: bool) -> None:
        """Set the needed peers; None: all."""
        self._needed, self._accepts_others = needed, accept_others
        self._lonely_since = None

    def needs_all(self, now: float, connected: Collection[str]) -> bool:
        """Whether this member needs everyone now."""
        if self._needed is None:
            return True
        if self._needed.intersection(connected) if self._needed else connected:
            self._lonely_since = None
            return False
        if self._lonely_since is None:
            self._lonely_since = now
        return now - self._lonely_since >= self._patience

    def needs(self, peer: str, now: float, connected: Collection[str]) -> bool:
        """Whether this member needs a connection to this peer."""
        return self.needs_all(now, connected) or (self._needed is not None and peer in self._needed)

    def accepts(self, peer: str, now: float, connected: Collection[str]) -> bool:
        """Whether this member accepts a connection that only the peer needs."""
        return self._accepts_others or self.needs(peer, now, connected)
