from wraft.core.types import name_of
from wraft.testing import PROFILES, simulate


def test_members_return_with_their_names_and_replace_the_old_ones() -> None:
    replaced = 0
    for seed in range(4):
        world = simulate(seed, profile=PROFILES["lost-storages"])
        cluster = world.cluster
        names = [name_of(member) for member in cluster.members]
        assert len(names) == len(set(names)) + cluster.counts["lost storage"]
        assert not any(cluster.members[name].running for name in cluster.retired)
        replaced += world.counts["replaced members"]
    assert replaced
