"""A follower that handles one message at a time: the cost of replication without a leader."""

from collections.abc import Callable
from random import Random

import msgspec

from benchmarks.cluster import CONFIG, command
from wraft.core._consensus.configuration import Configuration, encode_configuration
from wraft.core._consensus.raft import Raft
from wraft.core._driver.driver import Driver
from wraft.core._driver.durable_queue import DurableQueue
from wraft.core._driver.proposals import Proposals
from wraft.core._journal import records
from wraft.core._state_machine.sessions import SessionCommands, encode_session_commands
from wraft.core._state_machine.state_machine import StateMachine
from wraft.core._types import COMMAND, CONFIGURATION, Entry
from wraft.core._wire.codec import encode_header, encode_message
from wraft.core._wire.messages import AppendEntries, Header
from wraft.core.interfaces import Journal
from wraft.core.keyvalue import KeyValue

LEADER, FOLLOWER, OTHER = "leader", "follower", "other"
CLUSTER = "cluster"
_HEADER = encode_header(Header(CLUSTER))

_Done = Callable[[Exception | None], None]


class Follower:
    """A driver that is also its own storage, in memory, and drops what it sends."""

    def __init__(self) -> None:
        self._records: list[bytes] = [records.first_record(FOLLOWER)]
        self._replies: list[bytes] = []
        restored = records.restore(Journal(self._records), FOLLOWER)
        rng = Random(1)
        proposals = Proposals.for_member(CONFIG, "client", first=1)
        machine = StateMachine(KeyValue())
        self._driver = Driver(
            CONFIG,
            Raft(CONFIG, restored, rng=rng, now=0.0),
            machine,
            proposals,
            DurableQueue({}, machine, CONFIG, client="queue", first=1),
            restored=restored,
            storage=self,
            send=self._send,
            clock=lambda: 0.0,
            pumped=lambda: None,
        )
        configuration = Configuration((FOLLOWER, LEADER, OTHER), cluster=CLUSTER)
        self._entries = [Entry(1, 1, CONFIGURATION, encode_configuration(configuration))]
        self.follow([self._message(0)])

    def append(self, record: bytes, done: _Done, *, sync: bool) -> None:  # noqa: ARG002  see `Storage`
        """Store a record immediately; see `Storage`."""
        self._records.append(record)
        done(None)

    def checkpoint(self, record: bytes, done: _Done) -> None:
        """Replace all records immediately; see `Storage`."""
        self._records = [record]
        done(None)

    def _send(self, peer: str, payload: bytes) -> bool:  # noqa: ARG002  there is one peer
        self._replies.append(payload)
        return True

    def messages(self, count: int) -> list[bytes]:
        """Return the next messages of a leader, each with one entry."""
        encode = msgspec.msgpack.Encoder().encode
        found = []
        for _ in range(count):
            number = len(self._entries) + 1
            data = SessionCommands("client", number, number, (encode(command(number)),))
            self._entries.append(Entry(number, 1, COMMAND, encode_session_commands(data)))
            found.append(self._message(number - 1))
        return found

    def _message(self, prev: int) -> bytes:
        message = AppendEntries(1, prev, 1 if prev else 0, prev, (self._entries[prev],))
        return encode_message(message, _HEADER)

    def follow(self, messages: list[bytes]) -> None:
        """Handle messages one by one.

        :raises RuntimeError: it has not replied to each
        """
        before = len(self._replies)
        deliver = self._driver.deliver
        for payload in messages:
            deliver(LEADER, payload)
        if len(self._replies) - before != len(messages):
            raise RuntimeError(f"{len(messages)} messages, {len(self._replies) - before} replies")
