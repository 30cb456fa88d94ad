"""The settings of a WebRTC transport."""

import msgspec

from wraft.transport.common import LinkSettings
from wraft.transport.common.link import LOW_THRESHOLD
from wraft.transport.common.settings import Settings


class NegotiationSettings(Settings, frozen=True, kw_only=True):
    """The times of a negotiation, in seconds."""

    connect_timeout: float = 15.0
    """From the offer to a connected link."""
    first_delay: float = 0.4
    """Between the first failure and the next attempt; doubled for each further failure."""
    max_delay: float = 5.0
    """The longest delay. A user waits for about this long once the network works again."""
    wanted_delay: float = 1.0
    """How much longer the member with the larger id waits before it sends `Wanted`."""
    ignore_wanted_for: float = 3.0
    """`Wanted` is ignored for this long after an offer: most likely the two crossed."""
    reset_backoff_after: float = 10.0
    """After a link of this length the next delay is `first_delay` again."""
    patience: float = 3.0
    """How long a member waits for a link to a peer that it needs, before it connects to all."""


class SignallingSettings(Settings, frozen=True, kw_only=True):
    """The times of the introducer's client, in seconds."""

    first_delay: float = 0.5
    """Before the first new attempt; doubled for each further one."""
    lost_delay: float = 5.0
    """After the member was in the room, most likely all clients of the introducer try again. So
    the first attempts are spread evenly over this time, and half of it replaces `first_delay`. The
    links continue, so only newcomers wait."""
    max_delay: float = 10.0
    slow_delay: float = 60.0
    """Before a new attempt after a refusal that may change, for example of a full room."""
    join_timeout: float = 10.0
    """From opening the WebSocket to the welcome."""
    reset_backoff_after: float = 10.0
    """After this time in the room, the next delay is `first_delay` again."""


class MeshSettings(msgspec.Struct, frozen=True, kw_only=True):
    """The limits and times of a mesh. The defaults suit browsers and servers.

    :raises TypeError: a part has the wrong type.
    :raises ValueError: `link.channel_limit` is too low to fill the channel again in time.
    """

    link: LinkSettings = LinkSettings()
    negotiation: NegotiationSettings = NegotiationSettings()
    signalling: SignallingSettings = SignallingSettings()

    def __post_init__(self) -> None:
        for name, kind in MeshSettings.__annotations__.items():
            value = getattr(self, name)
            if not isinstance(value, kind):
                raise TypeError(f"{name} is {value!r}, but must be a {kind.__name__}")
        if self.link.channel_limit <= LOW_THRESHOLD:
            raise ValueError(
                f"channel_limit is {self.link.channel_limit}, but must be above {LOW_THRESHOLD}"
            )
