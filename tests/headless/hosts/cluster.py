"""A cluster with one member on each host, controlled by a test."""

from __future__ import annotations

import asyncio
import itertools
import json
import secrets
import sys
from pathlib import Path
from typing import Any

import msgspec

from tests.headless.hosts.network import TIMEOUT, Network
from tests.headless.hosts.program import Program
from tests.waiting import eventually
from wraft.core import Status
from wraft.transport.common import new_key

MEMBER = Path(__file__).with_name("member.py")


class Report(msgspec.Struct):
    """A member's status, and all values in its state."""

    status: Status
    values: list[str]


class Member:
    """The process of a member on a host."""

    def __init__(self, host: str, node_id: str) -> None:
        self.host = host
        self.node_id = node_id
        self._events: list[dict[str, Any]] = []
        self._results: dict[int, asyncio.Future[Any]] = {}
        self._ids = itertools.count()
        self._program: Program | None = None

    async def start(self, network: Network, *arguments: str) -> None:
        self._events.clear()
        self._program = await network.run(
            self.host, sys.executable, MEMBER, *arguments, on_line=self._on_line
        )

    async def propose(self, *values: str, seconds: float = TIMEOUT) -> list[int | str]:
        """Propose all values concurrently. Return each one's position, or the name of its error."""
        results: list[int | str] = await self._call(do="propose", values=values, seconds=seconds)
        return results

    async def commit(self, *values: str) -> None:
        """Propose values that must be committed."""
        results = await self.propose(*values)
        assert all(isinstance(result, int) for result in results), results

    async def report(self) -> Report:
        return msgspec.convert(await self._call(do="report"), Report)

    async def kill(self) -> None:
        assert self._program is not None
        await self._program.kill()

    def events(self, kind: str, **fields: str) -> list[dict[str, Any]]:
        """Return the events of its transport since the last start, with these fields."""
        wanted = {"type": kind, **fields}
        return [event for event in self._events if wanted.items() <= event.items()]

    async def _call(self, **request: Any) -> Any:
        assert self._program is not None
        number = next(self._ids)
        result = self._results[number] = asyncio.get_running_loop().create_future()
        self._program.write(json.dumps({"id": number, **request}))
        async with asyncio.timeout(TIMEOUT + 10):
            return await self._program.wait_for(asyncio.wait_for(result, None))

    def _on_line(self, text: str) -> None:
        line = json.loads(text)
        if "event" in line:
            self._events.append(line["event"])
            print(f"{self.host}: {line['event']}")  # pytest shows it if the test fails
        else:
            self._results.pop(line["id"]).set_result(line["result"])


class Cluster:
    """The members with one cluster key. The member on the first host bootstraps the cluster."""

    def __init__(self, network: Network, introducer: str, directory: Path, *hosts: str) -> None:
        self.network = network
        self.introducer = introducer
        self.key = new_key()
        self.members = [Member(host, secrets.token_hex(8)) for host in hosts]
        self._directory = directory

    async def start(self, *options: str) -> None:
        """Start all members."""
        first, *others = self.members
        await self.start_member(first, "--bootstrap", *options)
        for member in others:
            await self.start_member(member, *options)

    async def start_member(self, member: Member, *options: str) -> None:
        """Start a member with its journal, if it has one."""
        journal = self._directory / f"{member.host}.db"
        arguments = (self.introducer, self.key, member.node_id, str(journal))
        await member.start(self.network, *arguments, *options)

    def others(self, *members: Member) -> list[Member]:
        """Return all members except these."""
        return [member for member in self.members if member not in members]

    async def wait_until_complete(self) -> None:
        """Wait until every member votes and is connected to all others."""

        async def is_complete() -> bool:
            ids = {member.node_id for member in self.members}
            statuses = [report.status for report in await self._reports()]
            return all(
                set(status.voters) == {status.node_id, *status.connected} == ids
                and status.leader is not None
                for status in statuses
            )

        await eventually(is_complete, "a complete cluster")

    async def leader(self, among: list[Member] | None = None) -> Member:
        """Wait until one of these members is the leader of all of them, and return it."""

        async def find() -> Member | None:
            statuses = {member: (await member.report()).status for member in among or self.members}
            leaders = {status.leader for status in statuses.values()}
            return next((member for member in statuses if {member.node_id} == leaders), None)

        leader = await eventually(find, "a leader that all follow")
        assert leader is not None
        return leader

    async def values(self) -> list[str]:
        """Wait until all members have applied the same log, and return its values."""

        async def equal_reports() -> list[Report] | None:
            reports = await self._reports()
            indexes = {
                index
                for report in reports
                for index in (report.status.log.last_index, report.status.applied_index)
            }
            return reports if len(indexes) == 1 else None

        reports = await eventually(equal_reports, "equal logs that are applied")
        assert reports is not None
        assert all(report.values == reports[0].values for report in reports)
        return reports[0].values

    async def _reports(self) -> list[Report]:
        return [await member.report() for member in self.members]
