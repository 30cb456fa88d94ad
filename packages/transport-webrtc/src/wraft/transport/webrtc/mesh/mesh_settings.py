"""All settings of a mesh."""

import msgspec

from wraft.transport.common.link.link import LOW_THRESHOLD, LinkSettings
from wraft.transport.webrtc.mesh.peer_negotiation import NegotiationSettings
from wraft.transport.webrtc.signalling.client import SignallingSettings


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
