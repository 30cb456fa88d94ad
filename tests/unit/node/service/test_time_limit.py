import gc

from wraft.node._service.time_limit import call_with_time_limit


def test_a_garbage_collection_does_not_count_as_the_time_of_a_query() -> None:
    def collections() -> int:
        return sum(generation["collections"] for generation in gc.get_stats())

    def allocate() -> int:
        before = collections()
        containers = [[] for _ in range(10 * gc.get_threshold()[0])]
        assert containers
        return collections() - before

    assert call_with_time_limit(allocate, 60) == 0
    assert allocate() > 0
