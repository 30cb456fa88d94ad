"""The predefined profiles in which members lose stored data."""

from typing import Final

from msgspec.structs import replace

from wraft.testing.simulation.profile import CONFIG, Profile

DATA_LOSS_PROFILES: Final = (
    # Members lose the end of their journals in crashes, but never a majority of them at once.
    Profile(
        name="amnesia",
        spare_members=2,
        established=0.8,
        lossy_storage=0.9,
        torn_writes=0.0,
        crash_every=0.25,
        down_time=0.2,
        reload_every=1.5,
        isolate_leader_every=1.0,
        partition_every=0.6,
        partition_length=0.6,
        slow_clock_every=2.0,
        pause_every=3.0,
        snapshot_every=0.3,
        slow_storage_every=2.0,
        change_members_every=1.0,
        transfer_every=1.0,
        shutdown_every=1.5,
        loss=0.03,
        duplicate=0.04,
        slow=0.06,
        reorder=0.08,
        write_every=0.08,
        read_every=0.2,
    ),
    # Members lose their storages and return under new ids, which take the places of the old ones.
    Profile(
        name="lost-storages",
        spare_members=2,
        established=0.9,
        lose_storage_every=0.4,
        notice_delay=0.05,
        crash_every=2.0,
        down_time=0.1,
        partition_every=2.0,
        partition_length=0.4,
        shutdown_every=4.0,
        pause_every=4.0,
        snapshot_every=0.5,
        change_members_every=3.0,
        transfer_every=4.0,
        loss=0.01,
        duplicate=0.02,
        slow=0.02,
        reorder=0.05,
        write_every=0.2,
        read_every=0.5,
        config=replace(CONFIG, replacement_timeout=0.1),
    ),
    # Members restart from older images of their storage, under the conditions that
    # ``docs/explanation/durability.md`` requires: the original has stopped, nobody counts its vote
    # any more, the clone is detected before it could vote or follow a leader older than the
    # original's, and enough other members have lost nothing.
    Profile(
        name="clones",
        spare_members=2,
        established=0.9,
        lossy_storage=0.3,
        torn_writes=0.0,
        image_every=0.1,
        clone_every=1.0,
        clone_beside_old_leader_every=0.4,
        notice_delay=0.1,
        crash_every=3.0,
        down_time=0.2,
        reload_every=4.0,
        isolate_leader_every=2.0,
        partition_every=4.0,
        partition_length=0.8,
        slow_clock_every=4.0,
        slow_clock_length=3.0,
        pause_every=4.0,
        snapshot_every=0.5,
        slow_storage_every=3.0,
        change_members_every=2.0,
        transfer_every=2.0,
        shutdown_every=3.0,
        loss=0.02,
        duplicate=0.02,
        slow=0.03,
        reorder=0.03,
        write_every=0.08,
        read_every=0.2,
        config=replace(CONFIG, target_size=5),
    ),
)
