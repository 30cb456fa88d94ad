"""The room of a cluster at an MQTT broker, as one member sees it.

`BrokerRoom` takes the frames that a member sends to an introducer, and returns those that an
introducer would send. What an introducer knows, the members tell each other:

- A joining member publishes its presence. Every member that sees it for the first time answers.
- An empty presence is a departure. The broker publishes it as the member's last will, and the
  others do if the member does not answer.
- A member that sees its own departure publishes its presence again, so a wrong suspicion or a
  forged departure does no harm.
- A later connection with the same member id replaces the earlier one.

Nothing is retained: other users of a public broker could leave junk that outlasts their attack.

No I/O and no clock. Messages are authenticated before they arrive here.
"""

from __future__ import annotations

import hmac
from collections.abc import Sequence
from typing import Annotated, Any

import msgspec

from wraft.transport.common import JsonDecoder
from wraft.transport.common.cluster_key import key_bytes
from wraft.transport.common.node_id import CheckedNodeId
from wraft.transport.common.settings import IceServer
from wraft.transport.common.signalling import (
    Joined,
    Left,
    Pong,
    Rejection,
    RelayedSignal,
    ServerFrame,
    Welcome,
)

_ANSWER_TIMEOUT = 15.0
"""Seconds that a member has to answer before it is considered gone."""
_IDLE_TIMEOUT = 15.0
"""After this time without a message, a member is asked whether it is still there."""
_ALONE_AFTER = 1.0
"""Seconds that a member waits for answers after the broker has echoed its presence."""
_REPEAT_AFTER = 30.0
"""Seconds between repeats of this member's presence, in case one was lost."""
_RESTORE_PAUSE = 1.0
"""Seconds between two answers to this member's own departure, which anyone can forge."""
_MAX_PEERS = 256
_decode_frame = JsonDecoder(dict[str, Any]).decode


class Publish(msgspec.Struct, frozen=True):
    """A message to or from the broker."""

    topic: str
    payload: bytes


class Report(msgspec.Struct, frozen=True):
    """Give the member this frame, as if an introducer had sent it."""

    text: str


Action = Publish | Report


class _Peer(msgspec.Struct):
    connection: str
    heard_at: float
    """When its last message arrived."""
    answer_by: float | None = None
    """When it has left if it does not answer; None if it was not asked."""


class BrokerRoom:
    """The room of the member that sent `join`.

    The owner executes the returned actions in order, and calls `tick` at `deadline`.

    :param join: the member's first frame
    :param connection: a random name of this connection to the broker
    :param ice_servers: the STUN and TURN servers, which an introducer would name
    """

    def __init__(
        self,
        join: str,
        keys: RoomKeys,
        connection: str,
        *,
        ice_servers: Sequence[IceServer] = (),
    ) -> None:
        self._member: str = _decode_frame(join)["member"]
        self._keys = keys
        self._connection = connection
        self._ice_servers = ice_servers
        self._peers: dict[str, _Peer] = {}
        self._has_sent_welcome = False
        self._welcome_at: float | None = None
        self._repeat_at: float | None = None
        self._restored_at = -_RESTORE_PAUSE
        """When this member last answered its own departure."""
        self._restore_at: float | None = None
        self._is_replaced = False

    @property
    def subscriptions(self) -> tuple[str, ...]:
        return self._keys.all_presences, self._keys.inbox(self._member)

    @property
    def last_will(self) -> Publish:
        """What the broker publishes when the connection ends."""
        return Publish(self._keys.presence(self._member), b"")

    @property
    def deadline(self) -> float | None:
        """When to call `tick`; None if nothing is to be done."""
        answers = (peer.answer_by for peer in self._peers.values())
        times = (self._welcome_at, self._repeat_at, self._restore_at, *answers)
        return min((time for time in times if time is not None), default=None)

    def on_subscribed(self, now: float) -> list[Action]:
        """Join the room."""
        self._repeat_at = now + _REPEAT_AFTER / 2
        return [self._presence()]

    def on_leaving(self) -> list[Action]:
        """Do what the last will does. A connection that is closed in order has none."""
        # The later connection of this member has the same presence.
        return [] if self._is_replaced else [self.last_will]

    def tick(self, now: float) -> list[Action]:
        actions: list[Action] = []
        if self._welcome_at is not None and self._welcome_at <= now:
            actions.append(self._welcome())
        if self._repeat_at is not None and self._repeat_at <= now:
            self._repeat_at = now + _REPEAT_AFTER
            actions.append(self._presence(asks=not self._peers))
        if self._restore_at is not None and self._restore_at <= now:
            self._restore_at = None
            actions += self._restore_presence(now)
        for member, peer in list(self._peers.items()):
            if peer.answer_by is not None and peer.answer_by <= now:
                actions += self._remove(member, "lost")
                actions.append(Publish(self._keys.presence(member), b""))
        return actions

    def on_frame(self, now: float, text: str) -> list[Action]:
        """Take a frame of the member after its `join`."""
        match _decode_frame(text):
            case {"type": "signal", "to": str(to), "body": body} if to in self._peers:
                peer = self._peers[to]
                asks = peer.answer_by is None and now - peer.heard_at >= _IDLE_TIMEOUT
                if asks:
                    peer.answer_by = now + _ANSWER_TIMEOUT
                return [self._message_to(to, asks=asks, body=body)]
            case {"type": "signal", "to": str(to)}:
                message = f"There is no other member {to} in this room."
                return [_report(Rejection("unknown_peer", message, fatal=False))]
            case {"type": "ping"}:
                return [Publish(self._keys.inbox(self._member), b"")]
        return []

    def on_message(self, now: float, topic: str, data: bytes) -> list[Action]:
        """Take a message of a topic in `subscriptions`.

        :param data: the decrypted message, or nothing for a ping or a departure
        """
        if not data and topic == self._keys.inbox(self._member):
            return [_report(Pong())] if self._has_sent_welcome else []
        if not data:
            return self._on_departure(now, topic)
        message = decode(data)
        if message is None:
            return []
        if topic not in {self._keys.inbox(self._member), self._keys.presence(message.member)}:
            return []  # the broker delivers it to the wrong member
        if message.member == self._member:
            return self._on_own_message(now, message)
        return self._on_message_of_peer(now, message)

    # --------------------------------------------------------------------------------- the members

    def _on_message_of_peer(self, now: float, message: Message) -> list[Action]:
        member = message.member
        known = self._peers.get(message.member)
        if known is None and len(self._peers) >= _MAX_PEERS:
            return []
        is_new = known is None or known.connection != message.connection
        self._peers[member] = _Peer(message.connection, now)
        actions: list[Action] = []
        if not self._has_sent_welcome:
            actions.append(self._welcome())  # members that answer later are reported as joined
        elif is_new:
            actions.append(_report(Joined(member)))
        if is_new or message.asks:
            actions.append(self._message_to(member))
        if message.body is not None:
            actions.append(_report(RelayedSignal(member, message.body)))
        return actions

    def _on_own_message(self, now: float, message: Message) -> list[Action]:
        has_joined = self._has_sent_welcome or self._welcome_at is not None
        if message.connection == self._connection:
            if not has_joined:
                self._welcome_at = now + _ALONE_AFTER
            return []
        if not has_joined:
            return []  # that connection was there before this one
        # Both would get every signal, and answer it.
        self._is_replaced = True
        text = "This member has reconnected, so this older connection was closed."
        return [_report(Rejection("replaced", text, fatal=True))]

    def _on_departure(self, now: float, topic: str) -> list[Action]:
        if topic == self._keys.presence(self._member):
            return self._restore_presence(now)
        for member in self._peers:
            if topic == self._keys.presence(member):
                return self._remove(member, "left")
        return []

    def _remove(self, member: str, reason: str) -> list[Action]:
        del self._peers[member]
        return [_report(Left(member, reason))]

    # ------------------------------------------------------------------------------- this member

    def _restore_presence(self, now: float) -> list[Action]:
        """Publish the presence again, because the others think that this member has left."""
        if self._is_replaced or self._restore_at is not None:
            return []
        if now < self._restored_at + _RESTORE_PAUSE:
            self._restore_at = self._restored_at + _RESTORE_PAUSE
            return []
        self._restored_at = now
        return [self._presence()]

    # -------------------------------------------------------------------------------- the messages

    def _welcome(self) -> Action:
        self._has_sent_welcome = True
        self._welcome_at = None
        return _report(Welcome(list(self._peers), list(self._ice_servers)))

    def _presence(self, *, asks: bool = False) -> Publish:
        return Publish(self._keys.presence(self._member), self._encode(asks=asks))

    def _message_to(self, member: str, *, asks: bool = False, body: Any = None) -> Publish:
        return Publish(self._keys.inbox(member), self._encode(asks=asks, body=body))

    def _encode(self, *, asks: bool = False, body: Any = None) -> bytes:
        return encode(Message(self._member, self._connection, asks, body))


def _report(frame: ServerFrame) -> Report:
    return Report(msgspec.json.encode(frame).decode())


# ----------------------------------------------------------------------------------------- messages


_SMALLEST = 1024
"""Bytes. Most messages have this length, whatever they say."""


class Message(msgspec.Struct, frozen=True, omit_defaults=True):
    """Says that `member` is there. With a `body`, it is also a signal to the receiver."""

    member: CheckedNodeId
    connection: Annotated[str, msgspec.Meta(max_length=64)]
    """A random name of the sender's connection to the broker."""
    asks: bool = False
    """The receiver is to answer that it is there, too."""
    body: Any = None


def encode(message: Message) -> bytes:
    """Encode a message. Spaces extend it to a power of two, so that its length says little."""
    text = msgspec.json.encode(message)
    length = _SMALLEST
    while length < len(text):
        length *= 2
    return text.ljust(length)


_decoder = JsonDecoder(Message)


def decode(data: bytes) -> Message | None:
    """Decode a message. None: it is invalid, or of a newer version that this one cannot read."""
    try:
        return _decoder.decode(data)
    except msgspec.DecodeError:
        return None


# ---------------------------------------------------------------------------------- topics and keys


_LABEL = b"raft mqtt 1"
_DIGITS = 32


class RoomKeys:
    """The names and the key of one cluster's room.

    docs/reference/mqtt.md has the algorithm for other programs, with an example.

    :param prefix: begins all topics
    :raises ValueError: the cluster key is malformed.
    """

    def __init__(self, cluster_key: str, prefix: str = "") -> None:
        # Keys for these purposes only: one says nothing about another.
        self._topics = hmac.digest(key_bytes(cluster_key), _LABEL + b" topics", "sha256")
        self._room = prefix + self._name("")
        self.message_key = hmac.digest(key_bytes(cluster_key), _LABEL + b" messages", "sha256")
        """The key of AES-256-GCM."""

    @property
    def all_presences(self) -> str:
        """The filter of all members' presences."""
        return f"{self._room}/+"

    def presence(self, member: str) -> str:
        """Return the topic that says that a member is there."""
        return f"{self._room}/{self._name(member)}"

    def inbox(self, member: str) -> str:
        """Return the topic of the messages to a member."""
        return f"{self.presence(member)}/inbox"

    def _name(self, member: str) -> str:
        return hmac.digest(self._topics, member.encode(), "sha256").hex()[:_DIGITS]
