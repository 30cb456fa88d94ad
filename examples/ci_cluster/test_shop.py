"""Tests a program against the cluster that `tests.yml` starts."""

import os
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from wraft.coordination import BlockingCluster, Conflict, Coordination
from wraft.node import Client


def sell(cluster: BlockingCluster, seat: str, customer: str) -> bool:
    """Return whether the customer got the seat. Safe to call from many shops concurrently."""
    try:
        cluster.put(f"seats/{seat}", customer, revision=0)  # 0: only if it does not exist
    except Conflict:
        return False
    return True


def test_a_seat_is_sold_once() -> None:
    """Ten customers race for the same seat, and exactly one gets it."""
    token = Path("shop.token").read_text()
    with (
        Client(Coordination, os.environ["CLUSTER"], token) as client,
        ThreadPoolExecutor() as threads,
    ):
        cluster = BlockingCluster(client)
        cluster.delete("seats/1A")
        customers = [f"customer {number}" for number in range(10)]
        sold = [*threads.map(lambda customer: sell(cluster, "1A", customer), customers)]
        assert sold.count(True) == 1
        assert cluster.get("seats/1A") == customers[sold.index(True)]
