"""Limits for each client address: connections at a time, new ones in a minute, and frames.

All clients of a school or an office can have the same address. So an address may use what many
windows need, but not enough to slow down the introducer for all others.
"""

from wraft.introducer.limits import Limits, TokenBucket, shared_bucket

_SWEEP_SECONDS = 60.0
"""Between two searches for addresses that can be forgotten."""


class AddressUse:
    """What an address uses."""

    __slots__ = ("attempts", "connections", "frames")

    def __init__(self, limits: Limits, now: float) -> None:
        self.connections = 0
        self.attempts = TokenBucket(limits.address_attempts / 60, limits.address_attempts, now)
        self.frames = shared_bucket(limits.address_rate, now)


class AddressLimits:
    """Counts what each address uses. All times are seconds of a clock that does not go back."""

    def __init__(self, limits: Limits) -> None:
        self._limits = limits
        self._uses: dict[str, AddressUse] = {}
        self._swept_at = 0.0

    def __len__(self) -> int:
        """How many addresses are remembered."""
        return len(self._uses)

    def find(self, address: str, now: float) -> AddressUse:
        """Return what an address uses."""
        if now - self._swept_at >= _SWEEP_SECONDS:
            self._forget_idle(now)
        use = self._uses.get(address)
        if use is None:
            use = self._uses[address] = AddressUse(self._limits, now)
        return use

    def _forget_idle(self, now: float) -> None:
        self._swept_at = now
        self._uses = {
            address: use
            for address, use in self._uses.items()
            if use.connections or not (use.attempts.is_full(now) and use.frames.is_full(now))
        }
