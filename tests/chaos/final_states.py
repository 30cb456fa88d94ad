"""Looks at each member at the end of a run: whether it accepts a write, and what data it has."""

from __future__ import annotations

import asyncio
import json
from contextlib import suppress
from random import Random

import msgspec

from tests.chaos.checks import FinalState
from tests.chaos.clients import Client
from tests.chaos.cluster import Cluster
from tests.chaos.history import History
from tests.chaos.members.member import Member, Unavailable
from wraft.core.state_machine.keyvalue import Put
from wraft.testing.linearizability import Get

WRITE_ATTEMPTS = 5


async def final_states(cluster: Cluster, history: History, seconds: float) -> list[FinalState]:
    """Write and read through each member; return the states.

    :param seconds: how long to wait until all members have applied the same entries
    """
    wrote = [await _write(member, history) for member in cluster.members]
    with suppress(Unavailable):
        await cluster.wait_until(cluster.is_equal, seconds, "equal members")
    states = []
    for number, member in enumerate(cluster.members):
        await _read_all(member, history)
        problem = cluster.problem(number)
        if problem and (shown := await member.shown_error()):
            problem = f"{problem} ({shown})"
        items = None
        with suppress(Unavailable):
            items = await member.items()
        states.append(FinalState(member.name, items, wrote[number], problem))
    return states


async def _write(member: Member, history: History) -> bool:
    client = Client(f"last-{member.name[0]}", member, history, Random(0))
    for attempt in range(WRITE_ATTEMPTS):
        answer = await client.operate(Put("last", f"{client.name}.{attempt}"))
        if answer is not None and answer.outcome == "done":
            return True
        await asyncio.sleep(0.5)
    return False


async def _read_all(member: Member, history: History) -> None:
    """Make one linearizable read of all items, and record it as one read per key."""
    keys = sorted({entry.key for entry in history.entries})
    calls = [history.called(f"end-{member.name[0]}", member.name, Get(key)) for key in keys]
    try:
        answer = await member.everything()
    except Unavailable:
        for call in calls:
            history.not_started(call)
        return
    items = json.loads(answer.value or "{}")
    for call, key in zip(calls, keys, strict=True):
        history.answered(call, msgspec.structs.replace(answer, value=items.get(key)))
