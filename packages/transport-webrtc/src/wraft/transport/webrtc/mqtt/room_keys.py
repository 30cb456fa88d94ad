"""The topics of a room at a broker, and the key of its messages, both from the cluster key.

docs/reference/mqtt.md has the algorithm for other programs, with an example.
"""

import hmac

from wraft.transport.common.cluster_key import key_bytes

_LABEL = b"raft mqtt 1"
_DIGITS = 32


class RoomKeys:
    """The names and the key of one cluster's room.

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
