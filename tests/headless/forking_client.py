"""A program that uses its client and then forks, like `gunicorn --preload`."""

import os
import sys
import warnings

from wraft.coordination import BlockingCluster, Coordination
from wraft.node import Client

warnings.filterwarnings("ignore", "This process .* is multi-threaded")


def main(address: str, token: str) -> None:
    with Client(Coordination, address, token, timeout=60) as client:
        cluster = BlockingCluster(client, ttl=60)
        with cluster.lock("parent") as inherited:
            for _ in range(2):
                if (child := os.fork()) == 0:
                    assert not inherited.is_held
                    with cluster.lock("child") as lock:
                        assert lock.is_held
                        assert [one.owner for one in cluster.holders("child")] == [client.owner]
                        cluster.add("forks")
                    sys.exit(0)  # It leaves all blocks of the parent.
                assert os.waitpid(child, 0)[1] == 0
                cluster.add("forks")
            assert [one.owner for one in cluster.holders("parent")] == [client.owner]
        print(cluster.get("forks"))


if __name__ == "__main__":
    main(*sys.argv[1:])
