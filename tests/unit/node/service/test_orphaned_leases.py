"""A lease does not outlast its token for long, whatever its `ttl`."""

from __future__ import annotations

import asyncio

import pytest

from tests.unit.coordination.client.members import member
from tests.unit.node.service.test_rights import WORKER, program
from wraft.coordination import Cluster
from wraft.node import ALL_RIGHTS, Rights, Tokens
from wraft.transport.common.unstable import ClientToken


@pytest.mark.parametrize("rights", [WORKER, ALL_RIGHTS])
@pytest.mark.parametrize("end", ["revoked", "expired", "never"])
async def test_the_locks_of_a_token_end_with_it(rights: Rights, end: str) -> None:
    async with member() as node:
        tokens = Tokens(node)
        token = ClientToken(await tokens.create(rights, expires=1 if end == "expired" else None))
        async with program(node, rights, token.id) as holder:
            await holder.lock("jobs/lock").acquire()
        if end == "revoked":
            await tokens.revoke(token.id)
        await asyncio.sleep(14)
        assert await Cluster(node).holders("jobs/lock")
        await asyncio.sleep(6)
        assert bool(await Cluster(node).holders("jobs/lock")) == (end == "never")


async def test_a_lease_stays_while_some_member_accepts_its_renewals() -> None:
    """Only the leader considers the token expired, as it would with a wrong clock."""
    async with member() as node:
        token = ClientToken(await Tokens(node).create(WORKER, expires=1))
        async with program(node, WORKER, token.id) as holder, holder.lock("jobs/lock"):
            await asyncio.sleep(100)
            assert await Cluster(node).holders("jobs/lock")
