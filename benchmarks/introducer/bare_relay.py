"""The least that introduces clients: one dict of WebSockets, and no rule at all.

Its figures show the overhead of Python and `websockets` alone.
"""

import asyncio
import json
import logging
import sys

from websockets.asyncio.server import ServerConnection, serve


async def main(port: int) -> None:
    """Relay messages until the process ends."""
    members: dict[str, ServerConnection] = {}

    async def handle(websocket: ServerConnection) -> None:
        member = json.loads(await websocket.recv())["id"]
        members[member] = websocket
        await websocket.send('"welcome"')
        async for message in websocket:
            signal = json.loads(message)
            relayed = {"sender": member, "body": signal["body"]}
            await members[signal["to"]].send(json.dumps(relayed))

    async with serve(handle, "127.0.0.1", port) as server:
        await server.serve_forever()


if __name__ == "__main__":
    logging.basicConfig(level=logging.WARNING)
    asyncio.run(main(int(sys.argv[1])))
