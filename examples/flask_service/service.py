"""A Flask service whose workers share a setting, and of which one at a time asks a supplier.

The workers are clients of the cluster, not members: the server ends and starts workers as it likes,
but members vote, so they should stay.
"""

import os
from urllib.request import urlopen

from flask import Flask

from wraft.coordination import BlockingCluster, Holds, Put
from wraft.node import Client

SUPPLIER = os.environ.get("SUPPLIER", "data:,4.50")
"""A URL that answers with the price. This one contains its answer."""

app = Flask(__name__)
cluster = BlockingCluster(Client(os.environ["CLUSTER"], os.environ["WRAFT_TOKEN"]))


@app.put("/margin/<float:margin>")
def change_margin(margin: float) -> tuple[str, int]:
    """Change the setting for all workers, on all machines."""
    cluster.put("margin", str(margin))
    return "", 204


@app.get("/price")
def show_price() -> dict[str, float]:
    """Add the margin to the supplier's price."""
    price = cluster.get("price") or fetch_price()
    return {"price": float(price) + float(cluster.get("margin") or 0)}


def fetch_price() -> str:
    """Ask the supplier once an hour, however many requests need the answer.

    If the worker that asks dies, the next one asks after 10 seconds.
    """
    with cluster.lock("price") as lock:
        price = cluster.get("price")  # Another worker may have set it while this one waited.
        if price is None:
            with urlopen(SUPPLIER) as answer:
                price = answer.read().decode()
            # A worker that was paused has an old fencing token, so it overwrites no newer price.
            cluster.transaction(Holds(lock.name, lock.token), Put("price", price, ttl=3600))
        return price
