"""The faults that are drawn: the same ones for a seed, and none that a cluster need not survive."""

from __future__ import annotations

from itertools import islice

import pytest

from tests.chaos.plan import (
    ALL_KILLED,
    CLEARED_TWICE,
    CRASHED_TWICE,
    CRASHES,
    SUPPORTED,
    FaultKind,
    MemberKind,
    Setting,
    Step,
    kills,
    steps,
)
from wraft.transport.common.cluster_key import Durability

WINDOWS = (MemberKind.CHROMIUM,) * 3
MIXED = (MemberKind.CHROMIUM, MemberKind.FIREFOX, MemberKind.HEADLESS)
HEADLESS = (MemberKind.HEADLESS,) * 3
each_mode = pytest.mark.parametrize("durability", list(Durability))


def drawn(setting: Setting, seed: int = 1) -> list[Step]:
    return list(islice(steps(setting, seed), 400))


def kinds(many: list[Step]) -> set[FaultKind]:
    return {fault.kind for step in many for fault in step.faults}


def test_a_seed_decides_the_steps() -> None:
    setting = Setting(WINDOWS, Durability.DISK)
    assert drawn(setting) == drawn(setting)
    assert drawn(setting) != drawn(setting, seed=2)


@each_mode
def test_windows_have_all_faults(durability: Durability) -> None:
    assert kinds(drawn(Setting(WINDOWS, durability))) == set(FaultKind)


@each_mode
def test_members_have_only_faults_that_they_support(durability: Durability) -> None:
    setting = Setting(MIXED, durability)
    for step in drawn(setting):
        assert len({fault.member for fault in step.faults}) == len(step.faults)
        for fault in step.faults:
            if fault.kind is FaultKind.INTRODUCER:
                assert fault.member == -1
            else:
                assert setting.members[fault.member] in SUPPORTED[fault.kind]
            if fault.kind in {FaultKind.ONE_WAY, FaultKind.ONE_WAY_DELAY}:
                assert fault.peer in {0, 1, 2} - {fault.member}
    assert any("Delay" in sentence for sentence in setting.exclusions())


@pytest.mark.parametrize(
    "members, durability, survives",
    [
        (WINDOWS, Durability.DISK, True),
        (WINDOWS, Durability.BROWSER, False),
        (HEADLESS, Durability.BROWSER, True),
    ],
)
def test_all_members_are_killed_at_once_only_if_no_data_may_be_lost(
    members: tuple[MemberKind, ...], durability: Durability, survives: bool
) -> None:
    setting = Setting(members, durability)
    killed = [[fault.kind for fault in step.faults] for step in drawn(setting)]
    assert ([FaultKind.KILL] * 3 in killed) == survives
    assert (ALL_KILLED in setting.exclusions()) != survives


def test_in_mode_browser_one_member_crashes_at_a_time() -> None:
    setting = Setting(WINDOWS, Durability.BROWSER)
    for step in drawn(setting):
        crashes = [fault for fault in step.faults if fault.kind in CRASHES]
        assert len(crashes) <= 1
        if crashes:
            assert step.may_lose_data
            assert step.alone
    assert CRASHED_TWICE in setting.exclusions()


@each_mode
def test_storage_is_cleared_only_in_a_healthy_cluster(durability: Durability) -> None:
    setting = Setting(WINDOWS, durability)
    for step in drawn(setting):
        cleared = [fault for fault in step.faults if fault.kind is FaultKind.CLEAR]
        assert len(cleared) <= 1
        assert step.may_lose_data or not cleared
    assert CLEARED_TWICE in setting.exclusions()


def test_windows_are_hidden_only_on_a_display() -> None:
    setting = Setting(WINDOWS, Durability.DISK, display=False)
    assert FaultKind.HIDE not in kinds(drawn(setting))
    assert any("Hidden" in sentence for sentence in setting.exclusions())


@pytest.mark.parametrize(
    "everyone, members", [(False, [[0], [1], [2], [0]]), (True, [[0, 1, 2]] * 4)]
)
def test_kills_hit_one_member_after_the_other_or_all(
    everyone: bool, members: list[list[int]]
) -> None:
    many = list(kills(Setting(WINDOWS, Durability.DISK), 4, everyone=everyone))
    assert [[fault.member for fault in step.faults] for step in many] == members
    assert kinds(many) == {FaultKind.KILL}
    assert all(step.healthy_seconds > 0 for step in many)
