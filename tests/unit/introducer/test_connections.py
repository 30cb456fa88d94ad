"""Which client address has most connections."""

from collections import Counter
from random import Random

from tests.unit.introducer.simulated_server import SMALL, SimulatedServer, refusal
from wraft.introducer import Limits
from wraft.introducer._connection import ClientSocket, Connections, Service
from wraft.introducer._limits import AddressUse

LIMITS = Limits()


def test_the_newest_connection_of_the_address_with_most_is_in_excess() -> None:
    rng = Random(1)
    uses = [AddressUse(LIMITS, 0.0) for _ in range(5)]
    connections, model = Connections(), list[ClientSocket]()
    for number in range(3000):
        if model and rng.random() < 0.5:
            removed = rng.choice(model)
            model.remove(removed)
            connections.remove(removed)
            connections.remove(removed)
        else:
            model.append(ClientSocket(Service(LIMITS), 0.0, number))
            connections.add(model[-1], rng.choice([None, *uses]))
        numbers = Counter(connection.address_use for connection in model)
        assert len(connections) == len(model)
        assert all(use.connections == numbers[use] for use in uses)
        newcomer = rng.choice([None, *uses])
        has = 0 if newcomer is None else newcomer.connections
        most = max(use.connections for use in uses)
        excess = connections.find_excess(newcomer)
        assert (excess is None) == (most <= has + 1)
        if excess is not None and excess.address_use is not None:
            assert excess.address_use.connections == most
            assert not any(
                connection.address_use is excess.address_use and connection.number > excess.number
                for connection in model
            )


def test_a_few_addresses_cannot_keep_others_out() -> None:
    server = SimulatedServer(SMALL)
    rules = server.introducer
    hostile = [rules.on_opened(0.0, "192.0.2.1")[0] for _ in range(SMALL.connections)]
    last, _ = rules.on_opened(0.0, "192.0.2.1")
    assert refusal(last) == ("too_many_connections", 4012)
    newcomer, ready = rules.on_opened(0.0, "192.0.2.2")
    assert newcomer.closing is None
    assert ready == (hostile[-1],)
    assert refusal(hostile[-1]) == ("too_many_connections", 4012)
    rules.on_closed(hostile[-1])
    assert rules.counts().connections == SMALL.connections
