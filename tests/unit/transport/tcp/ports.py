"""Ports for members that must know each other's addresses before they start."""

import socket
from collections.abc import Collection
from random import SystemRandom


def free_ports(count: int, host: str = "127.0.0.1", *, besides: Collection[str] = ()) -> list[int]:
    """Return ports that are free, and that the system gives to no outgoing connection.

    :param besides: addresses that are taken, although perhaps nobody listens there now
    """
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    ports: list[int] = []
    for port in SystemRandom().sample(range(15_000, 32_000), 1000):
        with socket.socket(family) as probe:
            if f"{host}:{port}" not in besides and probe.connect_ex((host, port)) != 0:
                ports.append(port)
        if len(ports) == count:
            return ports
    raise OSError("there are not enough free ports")
