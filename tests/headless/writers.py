"""Writers that continue whatever fails. In the end no write may be lost that was acknowledged."""

from __future__ import annotations

import json
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

import msgspec

from tests.headless.processes import MemberProcess
from tests.waiting import wait_until
from wraft.coordination import Coordination
from wraft.node._client.command_connection import call_member
from wraft.node._errors import RequestFailed
from wraft.node._member.requests import Propose
from wraft.node._service.control_socket import LocalConnector

_THREADS = 4
_ENOUGH = 20
"""Writes after which a cluster certainly works."""


class Writers:
    """Threads that write a new key each time, at one member after the other."""

    def __init__(self, members: list[MemberProcess]) -> None:
        self.acknowledged: list[str] = []
        self._members = members
        self._stopped = threading.Event()
        self._threads = [
            threading.Thread(target=self._write, args=(f"{number}-",)) for number in range(_THREADS)
        ]
        for thread in self._threads:
            thread.start()

    def wait_for_writes(self) -> None:
        """Wait until the cluster acknowledges new writes."""
        # The first ones may have been stored before.
        count = len(self.acknowledged) + _THREADS + _ENOUGH
        wait_until(lambda: len(self.acknowledged) >= count)

    def stop(self) -> None:
        self._stopped.set()
        for thread in self._threads:
            thread.join()

    def _write(self, name: str) -> None:
        number = 0
        while not self._stopped.is_set():
            number += 1
            member = self._members[number % len(self._members)]
            try:
                command = msgspec.json.encode(Coordination.put(f"{name}{number}", "x" * 100))
                call_member(LocalConnector(member.directory), Propose(command, 2.0))
                self.acknowledged.append(f"{name}{number}")
            except RequestFailed:
                time.sleep(0.01)  # The member is down, or has no leader: the next one may have.


@contextmanager
def writing(members: list[MemberProcess]) -> Iterator[Writers]:
    """Write during the block. Then the cluster must become complete, and every member have all."""
    writers = Writers(members)
    try:
        writers.wait_for_writes()
        yield writers
        for member in members:
            member.run("wait", "--timeout", "90")
        writers.wait_for_writes()
    finally:
        writers.stop()
    for member in members:
        values = json.loads(member.run("state"))["values"]
        lost = set(writers.acknowledged) - values.keys()
        assert not lost, f"lost {sorted(lost)} of {len(writers.acknowledged)} writes"
