"""What the buttons of the page do."""

from visualization.address import Address, read_address, write_address
from visualization.player import Player
from visualization.simulation.actions import Action


def test_the_address_repeats_what_was_seen() -> None:
    player = Player(Address(seed=4))
    list(player.run(0.4))
    player.act(Action("write", "5"))
    list(player.run(0.6))
    again = Player(read_address(write_address(player.address)))
    list(again.run(0.6))
    assert again.history.count == player.history.count
    assert again.world.log("1") == player.world.log("1")


def test_an_unknown_address_shows_the_first_lesson() -> None:
    assert read_address("#lesson=juggling") == read_address("") == Address("election")
    assert read_address(write_address(Address("write"))) == Address("write")


def test_a_lesson_stands_still_until_it_is_resumed() -> None:
    player = Player(Address("election"))
    assert player.waiting
    assert list(player.run(9.0)) == []
    player.resume()
    assert [event.major for _, event in player.run(9.0)] == [True]
    assert player.waiting


def test_back_returns_to_the_events_that_mattered() -> None:
    player = Player(Address(seed=4))
    seen = [count for count, event in player.run(0.5) if event.major]
    assert [player.back() for _ in seen] == seen[::-1]
    assert player.back() == 0
