"""Logs a member's events to standard error, as text or JSON."""

import logging
from datetime import UTC, datetime
from typing import Any, Final

import msgspec

from wraft.cli.open_files import OpenFileReports
from wraft.cli.options import escape_controls
from wraft.core import events
from wraft.core.unstable import printable
from wraft.node._member.network import describe_keeper, explain_refusal, for_operator
from wraft.transport import common as common_events
from wraft.transport import webrtc as transport_events
from wraft.transport.common.signalling import RETRY_SOON
from wraft.transport.keeper import KeeperChanged, KeeperEvent, is_keeper_address

_NOISY: Final = ("aiortc", "aioice", "websockets", "asyncio", "filelock")
"""Libraries whose messages are logged only at WARNING and above."""


class TextFormatter(logging.Formatter):
    """Formats time, level and message."""

    def __init__(self) -> None:
        super().__init__("%(asctime)s %(levelname)-7s %(message)s")

    def format(self, record: logging.LogRecord) -> str:
        """Indent continuation lines, and escape control characters, which clients can inject."""
        return "\n    ".join(map(printable, super().format(record).split("\n")))


class JsonFormatter(logging.Formatter):
    """Formats a JSON object with `time`, `level`, `logger`, `message` and the record's `fields`."""

    def format(self, record: logging.LogRecord) -> str:
        """Return the object on one line."""
        fields: dict[str, Any] = {
            "time": datetime.fromtimestamp(record.created, UTC).isoformat(timespec="milliseconds"),
            "level": record.levelname.lower(),
            "logger": record.name,
            "message": record.getMessage(),
            **getattr(record, "fields", {}),
        }
        if record.exc_info:
            fields["exception"] = self.formatException(record.exc_info)
        return escape_controls(msgspec.json.encode(fields).decode())


def configure(level: str, *, as_json: bool) -> None:
    """Replace the handlers of the root logger.

    :param level: a level's name, in any case
    """
    handler = logging.StreamHandler()
    handler.setFormatter(JsonFormatter() if as_json else TextFormatter())
    handler.addFilter(OpenFileReports())
    logging.basicConfig(level=level.upper(), handlers=[handler], force=True)
    for name in _NOISY:
        logging.getLogger(name).setLevel(logging.WARNING)


# --- events ---------------------------------------------------------------------------------------

TransportEvent = transport_events.TransportEvent | KeeperEvent

_log = logging.getLogger("wraft.node")

_LEVELS: Final[dict[type, int]] = {
    events.Halted: logging.ERROR,
    events.MessagesDropped: logging.WARNING,
    events.PeerIncompatible: logging.WARNING,
    events.NameShared: logging.WARNING,
    events.OtherClusterFound: logging.WARNING,
    events.StorageSlow: logging.WARNING,
    events.LaggingChanged: logging.WARNING,
    events.MemberRecovering: logging.WARNING,
    events.MemberOutdated: logging.ERROR,
    events.ConnectionsChanged: logging.DEBUG,  # the transport's own event has the reason
    transport_events.IntroducerRejected: logging.WARNING,
    common_events.ConnectionFailed: logging.WARNING,
    common_events.AddressFailed: logging.WARNING,
    transport_events.NotAuthenticated: logging.WARNING,
    common_events.OlderIncarnationSeen: logging.WARNING,
    common_events.SupersededBy: logging.ERROR,
    transport_events.SignalIgnored: logging.DEBUG,
    transport_events.PeerJoined: logging.DEBUG,
    transport_events.PeerLeft: logging.DEBUG,
}
"""The level of every event that is not logged as INFO."""
_EXPECTED: Final = frozenset({common_events.LossReason.UNNEEDED})
"""Reasons for not connecting that do not indicate a failure."""


def log_event(event: events.Event | TransportEvent) -> None:
    """Log an event. Use this as an observer of a node and of a transport."""
    level = _LEVELS.get(type(event), logging.INFO)
    if isinstance(event, transport_events.IntroducerChanged) and event.error is not None:
        level = logging.WARNING
    elif isinstance(event, transport_events.IntroducerRejected) and event.code not in RETRY_SOON:
        level = logging.DEBUG  # `IntroducerChanged` says it once, not at each attempt
    elif isinstance(event, common_events.ConnectionFailed) and event.reason in _EXPECTED:
        level = logging.DEBUG
    elif isinstance(event, KeeperChanged):
        grown = msgspec.structs.replace(event.before, used_bytes=event.keeper.used_bytes)
        if event.keeper == grown:
            level = logging.DEBUG
        elif event.keeper.error:
            level = logging.WARNING
    if _log.isEnabledFor(level) and (message := message_of(event)):
        fields = {"event": type(event).__name__, **_fields(event)}
        _log.log(level, "%s", message, extra={"fields": fields})


def message_of(event: events.Event | TransportEvent) -> str | None:  # noqa: C901, PLR0911, PLR0912  one case an event
    """Return the log message for an event, or None if the core logs it."""
    match event:
        case events.RoleChanged() | events.LeaderChanged() | events.MembersChanged():
            return None
        case events.ConnectionsChanged(peers):
            return f"connected to {', '.join(peers) or 'no peer'}"
        case events.SnapshotStored(index):
            return f"stored a snapshot of all entries up to {index}"
        case events.MessagesDropped(count):
            return f"dropped {count} messages"
        case events.PeerIncompatible(peer, error):
            return f"{peer} is incompatible: {error}"
        case events.NameShared(peer, name):
            return (
                f"{peer} also has the name {name}: give each member its own --name, or one of them "
                "may be replaced while it is offline"
            )
        case events.OtherClusterFound(peer, cluster, voters, commit_index):
            return (
                f"{peer} is in another cluster, {cluster}, with {voters} voters and "
                f"{commit_index} committed entries. The two ignore each other: `wraft status` "
                "says how to continue with one"
            )
        case events.StorageSlow(seconds):
            return f"a storage write is taking longer than {seconds:g} s"
        case events.LaggingChanged(members):
            return f"lagging members: {', '.join(members) or 'none'}"
        case events.MemberRecovering(member):
            return (
                f"{member} may have lost its newest records: it will not vote until it has "
                "recovered"
            )
        case events.MemberRecovered(member):
            return f"{member} has recovered and votes again"
        case events.ReleaseActivated(number):
            return f"the cluster has switched to release {number}"
        case events.MemberOutdated(member, error):
            reason = f": {error}" if error else ""
            return (
                f"{member} applies no more entries until it is updated{reason}. It still stores "
                "them and votes"
            )
        case events.Halted(error):
            return f"this member has stopped: {error}"
        case _:
            return _transport_message(event)


def _transport_message(event: TransportEvent) -> str:  # noqa: C901, PLR0911, PLR0912  likewise
    match event:
        case transport_events.IntroducerChanged():
            return _introducer_message(event)
        case transport_events.IntroducerRejected(address, code, message, _):
            why = " ".join(explain_refusal(code, message)).strip()
            return f"the introducer {address} rejected a request ({code}): {why}"
        case transport_events.PeerJoined(peer):
            return f"{peer} joined the room"
        case transport_events.PeerLeft(peer, reason):
            return f"{peer} left the room: {reason}"
        case common_events.PeerConnected(peer):
            return f"connected to {peer}"
        case common_events.PeerLost(peer, reason, detail):
            return f"lost the connection to {peer}: {reason}{_in_brackets(detail)}"
        case common_events.ConnectionFailed(peer, reason, detail, hint):
            failed = f"could not connect to {peer}: {reason}{_in_brackets(detail)}"
            return f"{failed}. {hint}" if hint else failed
        case transport_events.SignalIgnored(sender, reason):
            return f"ignored a signal from {sender}: {reason}"
        case transport_events.NotAuthenticated(sender):
            return (
                f"ignored a signal from {sender} without proof of the cluster key: {sender} runs "
                "another version, or the introducer forged the signal"
            )
        case common_events.AddressFailed(address, reason):
            who = "keeper" if is_keeper_address(address) else "member"
            return f"no {who} was reached at {address}: {reason}"
        case KeeperChanged(keeper):
            return f"keeper {describe_keeper(keeper)} {keeper.error or ''}".strip()
        case common_events.SupersededBy(number):
            return f"a clone of this member was started later (start {number})"
        case common_events.OlderIncarnationSeen(number):
            return f"a clone of this member was running and has stopped (start {number})"


def _introducer_message(status: transport_events.IntroducerChanged) -> str:
    text = f"introducer {status.address}: {status.state}"
    if status.error is None:
        return text
    return f"{text}: {for_operator(status).error}"


def _fields(event: Any) -> dict[str, Any]:
    fields = msgspec.to_builtins(event)
    return {name: value for name, value in fields.items() if name != "type"}


def _in_brackets(detail: str) -> str:
    return f" ({detail})" if detail else ""
