"""Three workers of Flask share a setting, and ask a supplier once."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Event, Thread

from tests.examples.services import Service, service
from tests.waiting import wait_until
from wraft.coordination import BlockingCluster, Coordination
from wraft.node import Client


class Supplier(ThreadingHTTPServer):
    """Answers all requests but the first one."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.requests = 0
        self.first_worker_died = Event()


class Handler(BaseHTTPRequestHandler):
    server: Supplier

    def do_GET(self) -> None:
        self.server.requests += 1
        if self.server.requests == 1:
            self.server.first_worker_died.wait()
            return
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"4.5")

    def log_message(self, *_args: object) -> None:
        pass


@contextmanager
def supplier() -> Iterator[Supplier]:
    with Supplier() as server:
        thread = Thread(target=server.serve_forever)
        thread.start()
        try:
            yield server
        finally:
            server.first_worker_died.set()
            server.shutdown()
            thread.join()


def price(web: Service) -> float | None:
    """Return the price; None: the worker died."""
    try:
        return float(web.call("/price")["price"])
    except ConnectionError:
        return None


def test_workers_share_a_setting_and_one_of_them_asks_the_supplier(tmp_path: Path) -> None:
    with (
        supplier() as server,
        service(
            "flask_service", tmp_path, SUPPLIER=f"http://127.0.0.1:{server.server_port}"
        ) as web,
        ThreadPoolExecutor() as requests,
    ):
        web.wait_until_it_works("/margin/0.25", "PUT")
        prices = [requests.submit(price, web) for _ in range(3)]
        wait_until(lambda: server.requests == 1)
        with Client(Coordination, data_directory=tmp_path / "build/member1") as client:
            holder = BlockingCluster(client).holder("price")
        assert holder is not None
        os.kill(int(holder.owner.rpartition(":")[2]), signal.SIGKILL)
        server.first_worker_died.set()

        assert sorted(str(future.result()) for future in prices) == ["4.75", "4.75", "None"]
        assert server.requests == 2
        web.call("/margin/0.5", "PUT")
        assert {price(web) for _ in range(10)} == {5.0}
