"""A program that uses its client and then forks, like `gunicorn --preload`."""

import os
import sys
import warnings

from wraft.coordination import BlockingCluster, Coordination
from wraft.node import Client

warnings.filterwarnings("ignore", "This process .* is multi-threaded")


def is_own(cluster: BlockingCluster, name: str) -> bool:
    holder = cluster.holder(name)
    return holder is not None and holder.owner.endswith(f":{os.getpid()}")


def count(cluster: BlockingCluster) -> None:
    cluster.put("forks", str(int(cluster.get("forks") or 0) + 1))


def main(address: str, token: str) -> None:
    with Client(Coordination, address, token, timeout=60) as client:
        cluster = BlockingCluster(client, ttl=60)
        with cluster.lock("parent") as inherited:
            for _ in range(2):
                if (child := os.fork()) == 0:
                    assert not inherited.is_held
                    with cluster.lock("child") as lock:
                        assert lock.is_held
                        assert is_own(cluster, "child")
                        count(cluster)
                    sys.exit(0)  # It leaves all blocks of the parent.
                assert os.waitpid(child, 0)[1] == 0
                count(cluster)
            assert is_own(cluster, "parent")
        print(cluster.get("forks"))


if __name__ == "__main__":
    main(*sys.argv[1:])
