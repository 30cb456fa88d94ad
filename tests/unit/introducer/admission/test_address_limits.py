from wraft.introducer import Limits
from wraft.introducer._limits import AddressLimits


def test_an_address_is_forgotten_when_it_could_do_no_more_than_a_new_one() -> None:
    addresses = AddressLimits(Limits(address_attempts=60, address_rate=1.0))
    connected, busy = addresses.find("connected", 0.0), addresses.find("busy", 0.0)
    connected.connections = 1
    addresses.find("idle", 0.0)
    assert busy.frames.take(60, 50.0)
    addresses.find("new", 61.0)
    assert len(addresses) == 3
    assert addresses.find("busy", 70.0) is busy
    addresses.find("new", 122.0)
    assert len(addresses) == 2
    assert addresses.find("connected", 122.0) is connected


def test_a_flood_of_addresses_is_not_remembered() -> None:
    addresses = AddressLimits(Limits())
    connected = addresses.find("connected", 0.0)
    connected.connections = 1
    for number in range(30_000):
        addresses.find(str(number), 0.0)
    assert len(addresses) < 25_000
    assert addresses.find("connected", 0.0) is connected
