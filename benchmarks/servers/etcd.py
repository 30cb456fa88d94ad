"""Runs etcd, and h2load as its client.

A client of etcd speaks gRPC. h2load sends the same bytes, one request again and again, and is
written in C: it needs about 10 µs of processor time for each. A client in Python would need more
than etcd itself.
"""

import asyncio
import json
import shutil
import ssl
import struct
from asyncio.subprocess import DEVNULL, PIPE, Process
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager, closing
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path
from typing import Any, Final
from urllib.parse import urlsplit

import msgspec

from benchmarks.servers.closed_loop import item, stored_items
from benchmarks.servers.system import (
    TIMEOUT,
    MemberFailed,
    free_addresses,
    processor_time_of,
    wait_until,
)
from benchmarks.servers.wire import Load, LoadResult, summarize

CONNECTIONS: Final = 4
"""Among how many connections many requests are divided. etcd is slower with one, and with more."""

OVERRUN: Final = 10.0
"""Seconds after which h2load is killed and run again: on a busy machine, it may miss its end."""

PLAIN: Final = "etcd"
TLS: Final = "etcd, TLS"

PATIENT: Final = ("--heartbeat-interval=500", "--election-timeout=5000")


def is_installed() -> bool:
    """Whether etcd and its client are here."""
    return bool(shutil.which("etcd") and shutil.which("h2load"))


class Etcd:
    """A `System` of etcd's processes. `urls` are those for clients."""

    def __init__(self, name: str, processes: list[Process], urls: list[str], data: Path) -> None:
        self.name = name
        self.processes = dict(enumerate(processes))
        self.urls = urls
        self._data = data

    async def is_ready(self) -> bool:
        """Whether all members have a leader.

        :raises MemberFailed: a process has ended
        """
        return all([(await self._status(process))["leader"] for process in self.processes])

    async def _status(self, member: int) -> Any:
        if self.processes[member].returncode is not None:
            raise MemberFailed(f"etcd: member {member} has ended, see {self._data}")
        try:
            reply = await asyncio.to_thread(_post, self.urls[member], "maintenance/status")
        except OSError:  # it does not listen yet
            reply = {}
        return {"leader": None, "header": {"member_id": "", "revision": "0"}} | reply

    async def leader(self) -> int | None:
        """Return the member that leads."""
        for process in self.processes:
            status = await self._status(process)
            if status["leader"] == status["header"]["member_id"]:
                return process
        return None

    async def revision(self, member: int) -> int:
        """Return the revision that a member has applied, or 0 if it does not listen yet."""
        return int((await self._status(member))["header"]["revision"])

    async def processor_time(self) -> float:
        """Return the seconds of processor time that all members have used."""
        return sum(map(processor_time_of, self.processes.values()))

    async def run(self, load: Load, leader: int) -> LoadResult:
        """Run h2load. Its log has the time of each answer."""
        call = "Range" if load.reads else "Put"
        request, log = self._data / call, self._data / "h2load.log"
        fields = (load.prefix, load.prefix + "~") if load.prefix else item(1)
        request.write_bytes(encode_request(*fields[: 1 if load.reads and not load.prefix else 2]))
        log.unlink(missing_ok=True)
        clients = max(load.clients, min(CONNECTIONS, load.outstanding))
        before = await self._status(leader)
        client = await asyncio.create_subprocess_exec(
            *("h2load", f"--duration={load.seconds * 1000:.0f}ms", f"--clients={clients}"),
            *(f"--max-concurrent-streams={load.outstanding // clients}", f"--data={request}"),
            *("--header=content-type: application/grpc", "--header=te: trailers"),
            *(f"--log-file={log}", f"{self.urls[leader]}/etcdserverpb.KV/{call}"),
            stdout=PIPE,
        )
        try:
            output, _ = await asyncio.wait_for(client.communicate(), load.seconds + OVERRUN)
        except TimeoutError:
            client.kill()
            output, _ = await client.communicate()
        after = await self._status(leader)
        result = None if client.returncode else read_log(log.read_text())
        if result is None and load.seconds < 5:  # A busy machine may answer nothing in a moment.
            return await self.run(msgspec.structs.replace(load, seconds=2 * load.seconds), leader)
        written = int(after["header"]["revision"]) - int(before["header"]["revision"])
        # An error of gRPC is a successful answer of HTTP.
        if result is None or (not load.reads and written < result.answers):
            raise MemberFailed(f"etcd: requests failed: {output.decode()}")
        return result

    async def fill(self, numbers: range, leader: int) -> None:
        """Put these keys of `stored_items`, in one transaction."""
        puts = [
            {"request_put": {"key": key.encode(), "value": value.encode()}}
            for key, value in stored_items(numbers)
        ]
        body = msgspec.json.encode({"success": puts})
        reply = await asyncio.to_thread(_post, self.urls[leader], "kv/txn", body)
        if not reply.get("succeeded"):
            raise MemberFailed(f"etcd: {reply}")

    def kill(self, member: int) -> None:
        """Kill a process, and stop sending requests to it."""
        self.processes.pop(member).kill()


def encode_request(*fields: str) -> bytes:
    """Encode the first fields of a message, all strings, for gRPC."""
    message = b""
    for number, field in enumerate(fields, 1):
        message += bytes([number << 3 | 2, len(field)]) + field.encode()
    return b"\0" + struct.pack(">I", len(message)) + message


def read_log(log: str) -> LoadResult | None:
    """Read the log of h2load: start and duration of each request in µs, and the status between.

    Return None if a request failed.
    """
    rows = [tuple(map(int, line.split())) for line in log.splitlines()]
    if not rows or any(status != 200 for _, status, _ in rows):
        return None
    started = min(start for start, _, _ in rows)
    ended = max(start + duration for start, _, duration in rows)
    result = summarize([duration / 1e6 for _, _, duration in rows], (ended - started) / 1e6)
    return result if isinstance(result, LoadResult) else None


def _post(url: str, call: str, body: bytes = b"{}") -> Any:
    scheme, address, *_ = urlsplit(url)
    connection = HTTPConnection(address, timeout=TIMEOUT)
    if scheme == "https":
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE  # It is self-signed.
        connection = HTTPSConnection(address, timeout=TIMEOUT, context=context)
    with closing(connection):
        connection.request("POST", f"/v3/{call}", body)
        return json.load(connection.getresponse())


@asynccontextmanager
async def etcd(data: Path, *, patient: bool = True, tls: bool = False) -> AsyncIterator[Etcd]:
    """Run three members of etcd during the block. `data` is the folder for their data.

    :param tls: encrypt the connections of both clients and peers
    """
    urls = [f"{'https' if tls else 'http'}://{address}" for address in free_addresses(6)]
    clients, peers = urls[:3], urls[3:]
    cluster = ",".join(f"{number}={peer}" for number, peer in enumerate(peers))
    async with AsyncExitStack() as stack:
        processes = []
        for number, (client, peer) in enumerate(zip(clients, peers, strict=True)):
            arguments = [
                *(f"--name={number}", f"--data-dir={data / str(number)}"),
                *(f"--listen-client-urls={client}", f"--listen-peer-urls={peer}"),
                *(f"--advertise-client-urls={client}", f"--initial-advertise-peer-urls={peer}"),
                *(("--auto-tls", "--peer-auto-tls") if tls else ()),
                f"--initial-cluster={cluster}",
                *("--logger=zap", "--log-level=warn", f"--log-outputs={data / f'{number}.log'}"),
                "--max-txn-ops=1000",
                *(PATIENT if patient else ()),
            ]
            processes.append(await stack.enter_async_context(_process(arguments)))
        system = Etcd(TLS if tls else PLAIN, processes, clients, data)
        await wait_until(system.is_ready)
        yield system


@asynccontextmanager
async def _process(arguments: list[str]) -> AsyncIterator[Process]:
    process = await asyncio.create_subprocess_exec("etcd", *arguments, stderr=DEVNULL)
    try:
        yield process
    finally:
        if process.returncode is None:
            process.kill()
        await process.wait()
