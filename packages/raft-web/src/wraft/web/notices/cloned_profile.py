"""Tells the user that the browser profile was cloned, so that one member ran twice."""

from __future__ import annotations

from wraft.transport.common.events import OlderIncarnationSeen, SupersededBy
from wraft.transport.webrtc.events import TransportEvent


def clone_notice(event: TransportEvent) -> str:
    """The notice for an event about a clone of this member; "" for other events."""
    if isinstance(event, SupersededBy):
        return (
            "This device has stopped, because a copy of it was started later in another place. "
            "Perhaps this browser profile, or this machine, was copied. Nothing is lost. To go on "
            "here as well, delete the copy in this browser and open the link again."
        )
    if isinstance(event, OlderIncarnationSeen) and event.was_running:
        return (
            "A copy of this device was running in another place and has stopped there. Changes "
            "that only it had are lost. Perhaps this browser profile, or this machine, was copied: "
            "use only one copy."
        )
    if isinstance(event, OlderIncarnationSeen):
        return (
            "This device was seen twice. If a copy of this browser profile, or of this machine, "
            "runs in another place, it stops now. Use only one copy."
        )
    return ""
