"""When a member asks its peers about others."""

from random import Random

from wraft.transport.webrtc.mesh.introductions import Search


def test_it_asks_four_times_about_a_peer_that_stays_missing() -> None:
    search = Search(Random(1))
    search.add_missing(10.0, ["a", "b"])
    questions = []
    while (deadline := search.deadline) is not None:
        assert search.take_missing(deadline - 0.01) == []
        assert search.is_missing("a")
        questions.append(search.take_missing(deadline))
    early, late = [("a", False), ("b", False)], [("a", True), ("b", True)]
    assert questions == [early, early, late, late, []]
    assert not search.is_missing("a")


def test_it_asks_no_more_about_a_peer_that_was_found() -> None:
    search = Search(Random(1))
    search.add_missing(0.0, ["a", "b"])
    search.stop("a")
    assert search.take_missing(1.0) == [("b", False)]
    search.stop("b")
    assert search.deadline is None


def test_each_question_goes_to_another_peer() -> None:
    search = Search(Random(1))
    assert {search.next_peer(["a", "b", "c"]) for _ in range(3)} == {"a", "b", "c"}
    assert search.next_peer([]) is None


def test_three_of_many_new_peers_are_asked_together() -> None:
    search = Search(Random(1))
    new = [f"{number}" for number in range(50)]
    for peer in new:
        search.add_new(0.0, peer)
    assert search.take_new(0.1, new) == []
    assert search.deadline is not None
    asked = search.take_new(search.deadline, new[1:])
    assert len(set(asked)) == 3
    assert set(asked) < set(new[1:])
    assert search.deadline is None


def test_its_memory_has_a_limit() -> None:
    search = Search(Random(1))
    search.add_missing(0.0, map(str, range(1000)))
    assert len(search.take_missing(1.0)) == 256
