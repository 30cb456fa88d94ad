"""The process of a member: `python member.py INTRODUCER KEY ID JOURNAL`.

Its input and output are lines of JSON. It responds to requests like `{"id": 1, "do": "propose",
"values": ["x"]}` in any order, with the same id. It also prints the events of its transport. It
stops when its input ends.
"""

import argparse
import asyncio
import json
import sys
from pathlib import Path
from typing import Any

import msgspec

from wraft.core import Config, Context, Node, RaftError
from wraft.storage.sqlite import SqliteStorage
from wraft.transport.webrtc import IceServer, TransportEvent
from wraft.transport.webrtc.native import NativeTransport


class Values(msgspec.Struct):
    """All values in the order of the log. The result of a command is the position of its value."""

    values: list[str] = []

    def apply(self, add: str, context: Context) -> int:
        self.values.append(add)
        return len(self.values)


Member = Node[Values]


def write(line: dict[str, Any]) -> None:
    print(json.dumps(line), flush=True)


def write_event(event: TransportEvent) -> None:
    write({"event": msgspec.to_builtins(event)})


async def propose(node: Member, value: str, seconds: float) -> int | str:
    """Return the position of the value, or the name of the error."""
    try:
        return await node.propose(value, timeout=seconds)
    except RaftError as error:
        return type(error).__name__


async def respond(node: Member, request: dict[str, Any]) -> None:
    result: Any = None
    match request["do"]:
        case "propose":
            proposals = [propose(node, value, request["seconds"]) for value in request["values"]]
            result = await asyncio.gather(*proposals)
        case "report":
            assert isinstance(node.state, Values)
            result = {"status": msgspec.to_builtins(node.status()), "values": node.state.values}
    write({"id": request["id"], "result": result})


async def main(options: argparse.Namespace) -> None:
    lines = asyncio.StreamReader()
    loop = asyncio.get_running_loop()
    await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    transport = NativeTransport(
        options.introducer,
        options.key,
        ice_servers=msgspec.json.decode(options.ice_servers, type=list[IceServer]),
        on_event=write_event,
    )
    async with (
        Node(
            Values(),
            node_id=options.id,
            storage=SqliteStorage(options.journal, cluster_name="hosts", node_id=options.id),
            transport=transport,
            # Only the network shall cause elections, and not a busy machine.
            config=Config(election_timeout=3),
            bootstrap=options.bootstrap,
        ) as node,
        asyncio.TaskGroup() as requests,
    ):
        while line := await lines.readline():
            requests.create_task(respond(node, json.loads(line)))


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("introducer")
    parser.add_argument("key")
    parser.add_argument("id")
    parser.add_argument("journal", type=Path)
    parser.add_argument("--bootstrap", action="store_true")
    parser.add_argument("--ice-servers", default="[]")
    asyncio.run(main(parser.parse_args()))
