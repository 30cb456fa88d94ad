from random import Random

from tests.unit.testing.simulation.support import leader_of, running


def test_an_isolated_leader_notices_late_that_there_is_another_one() -> None:
    world = running()
    cluster, leader = world.cluster, leader_of(world.cluster)
    world.partitions.isolate_leader(Random(3))
    end = cluster.now + 1.5
    while cluster.now < end and not (leader in cluster.leaders and len(cluster.leaders) > 1):
        cluster.schedule.run_next()
    assert cluster.now < end
    assert cluster.counts["isolated leader"] == 1
    assert cluster.violation is None


def test_links_are_blocked_in_one_direction_or_in_both() -> None:
    partitions = running().partitions
    drawn = [partitions.random_links(Random(seed), ["a", "b", "c"]) for seed in range(1000)]
    one_direction = [
        links for links in drawn if len(links) > 1 and len({one for one, _ in links}) == 1
    ]
    both_directions = [links for links in drawn if all((b, a) in links for a, b in links)]
    assert len(one_direction) > 50
    assert len(both_directions) > 300
