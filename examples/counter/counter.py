"""A counter that three processes share: `counter.py OWN_PORT OTHER_PORT OTHER_PORT`."""

import asyncio
import sys
from pathlib import Path

import msgspec

from wraft.core import Context, RaftError, command
from wraft.node import Member


class Counter(msgspec.Struct):
    """What all processes agree on."""

    value: int = 0

    @command
    def add(self, context: Context, amount: int) -> int:
        """Each member calls this for each command, in the same order."""
        self.value += amount
        return self.value


async def main(cluster_key: str, port: str, *others: str) -> None:
    """Run a member, and add one for each line of the input."""
    member = Member(
        Counter(),
        cluster_key,
        listen=f"localhost:{port}",
        join=[f"localhost:{other}" for other in others],
        data_directory=f"build/counter-{port}",
    )
    async with member:
        member.node.observe_applied(lambda _, value: print(value, flush=True))
        while await asyncio.to_thread(sys.stdin.readline):
            try:
                await member.node.propose(Counter.add(1))
            except RaftError as error:  # For example, the other two do not run.
                print(error, flush=True)


if __name__ == "__main__":
    asyncio.run(main(Path("build/key").read_text(), *sys.argv[1:]))
