"""A Flask service whose workers share a setting and use a lock to refresh a cached price.

The workers are clients of the cluster, not members: the server starts and stops workers at any
time, whereas members vote and should therefore be long-lived.
"""

import os
from urllib.request import urlopen

from flask import Flask

from wraft.coordination import BlockingCluster, Coordination
from wraft.core import Unavailable
from wraft.node import Client

SUPPLIER = os.environ.get("SUPPLIER", "data:,4.50")
"""A URL that returns the price. The default is a data URL, so no server is needed."""

app = Flask(__name__)
cluster = BlockingCluster(Client(Coordination, os.getenv("CLUSTER"), os.getenv("WRAFT_TOKEN")))


@app.errorhandler(Unavailable)
def unavailable(_error: Unavailable) -> tuple[str, int]:
    """Ask for the same request again, which is safe because both routes are idempotent."""
    return "Please try again.", 503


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
    """Fetch the price from the supplier once an hour, however many requests need it.

    If the worker that holds the lock dies, another one takes over after 10 seconds.
    """
    with cluster.lock("price"):
        price = cluster.get("price")  # Another worker may have set it while this one waited.
        if price is None:
            with urlopen(SUPPLIER) as answer:
                price = answer.read().decode()
            # Revision 0 requires that the key is still absent, so a worker that has lost the lock
            # cannot overwrite a newer price.
            cluster.put("price", price, revision=0, ttl=3600)
        return price
