"""What a page tells the user, given the facts."""

from typing import Any

import pytest

from tests.unit.statuses import make_status
from tests.unit.web.fake_page import MAX_WORDS
from wraft.core import Role
from wraft.core.status import ClockStatus
from wraft.storage.localstorage import QUOTA
from wraft.web._shell.storage.cluster_store import has_data
from wraft.web._shell.storage.storage_manager import StorageEstimate
from wraft.web._shell.ui.connection import UNREACHABLE
from wraft.web._shell.ui.facts import Facts
from wraft.web._shell.ui.reminders import storage_warning
from wraft.web._shell.ui.screen import RECOVERED_ALONE, decide, recovery_notes

MB, GB = 1024**2, 1024**3
NEW = {"node_id": "d", "voters": (), "connected": (), "applied_index": 0}


def test_a_member_has_the_data_when_it_has_applied_the_entry_that_added_it() -> None:
    added: dict[str, Any] = {"node_id": "d", "learners": ("d",), "configuration_index": 7}
    assert not has_data(make_status(**NEW))
    assert not has_data(make_status(**{**added, "learners": ()})), "more entries follow"
    assert not has_data(make_status(**added, applied_index=6))
    assert has_data(make_status(**added, applied_index=7))


@pytest.mark.parametrize(
    "changes, others, sentence, needs_sender",
    [
        ({}, {"introducer": "connecting"}, "Connecting…", False),
        ({}, {"introducer": "lost", "connection_error": "No network."}, "No network.", False),
        ({}, {}, "Looking for the list…", False),
        ({}, {"peers": ["connecting"]}, "Connecting to another device…", False),
        ({}, {"peers": ["waiting"], "connection_error": "No way."}, "No way.", False),
        ({"connected": ("b",)}, {"connection_error": "No way."}, "No way.", False),
        (
            {"connected": ("b",), "peers_in_cluster": ("b",)},
            {"peers": ["connected"]},
            "Getting the list from another device…",
            False,
        ),
        (
            {"connected": ("b",), "peers_in_cluster": ("b",)},
            {"peers": ["connected"], "searched": 4},
            "Getting the list from another device…",
            False,
        ),
        (
            {"voters": ("a",), "outgoing": ("@k",), "connected": ("@k",)},
            {"searched": 4},
            "Nobody who has this list is here.",
            True,
        ),
        ({"voters": ("@k",), "connected": ("@k",)}, {"searched": 4}, "from the server", False),
        ({"connected": ("@k",), "in_cluster": ("@k",)}, {"searched": 4}, "from the server", False),
        (
            {"connected": ("@k",), "in_cluster": ("@k",), "incomplete_keepers": ("@k",)},
            {"searched": 4, "is_kept": True},
            "The server does not have this list.",
            True,
        ),
        ({}, {"searched": 4}, "Nobody who has this list is here.", True),
        (
            {"connected": ("b",)},
            {"peers": ["connected", "waiting"], "searched": 4},
            "is here. One more device waits.",
            True,
        ),
    ],
)
def test_the_user_learns_which_step_fails(
    changes: dict[str, Any], others: dict[str, Any], sentence: str, needs_sender: bool
) -> None:
    found = decide(Facts(make_status(**NEW | changes), "list", has_app=False, **others)).opening
    assert found is not None
    assert sentence in found.message
    assert found.needs_sender is needs_sender


@pytest.mark.parametrize(
    "others",
    [
        {"searched": 4},
        {"connection_error": UNREACHABLE, "has_silent_peer": True},
        {"peers": ["connecting"]},
    ],
)
@pytest.mark.parametrize("has_keepers", [False, True])
def test_somebody_who_waits_reads_what_to_ask_of_the_sender(
    others: dict[str, Any], *, has_keepers: bool
) -> None:
    facts = Facts(make_status(**NEW), "list", has_app=False, has_keepers=has_keepers, searched=4)
    found = decide(facts._replace(**others)).opening
    assert found is not None
    assert found.request.startswith("Ask the sender to open it")
    assert ("a link that always works" in found.request) is has_keepers


@pytest.mark.parametrize("connected", [(), ("x",)])
@pytest.mark.parametrize(
    "has_keepers, is_owner, action",
    [(1, 1, "kept-link"), (1, 0, "continue-alone"), (0, 1, "continue-alone")],
)
def test_a_paused_list_offers_a_way_to_continue(
    connected: tuple[str, ...], action: str, *, has_keepers: bool, is_owner: bool
) -> None:
    status = make_status(leader=None, connected=connected, learners=("x",))
    facts = Facts(status, "list", may_recover=True, has_keepers=has_keepers, is_owner=is_owner)
    (banner,) = decide(facts).banners
    assert (banner.name, *banner.buttons) == ("paused", action)


def test_a_replaced_link_comes_first_and_names_a_way_out() -> None:
    screen = decide(Facts(make_status(error="full"), "list", replacement="closed", local_space=0))
    assert [banner.name for banner in screen.banners] == ["old-link", "problem", "storage-warning"]
    assert "Save as a file" in screen.error


@pytest.mark.parametrize(
    "changes, who",
    [
        ({}, ["Another"]),
        ({"node_id": "b", "role": Role.FOLLOWER}, ["This"]),
        ({"leader": "c", "role": Role.FOLLOWER}, []),
        ({"node_id": "b", "leader": None}, []),
        ({"error": "it was removed"}, []),
    ],
)
def test_a_recovering_member_and_its_leader_say_so(changes: dict[str, Any], who: list[str]) -> None:
    during, after = make_status(recovering_members=("b",), **changes), make_status(**changes)
    banners = decide(Facts(during, "list")).banners
    assert [banner.text.split()[0] for banner in banners if banner.name == "catching-up"] == who
    assert [*recovery_notes(during, during)] == []
    assert [note.split()[0] for note in recovery_notes(during, after)] == who


def test_a_member_without_peers_reports_once_that_data_may_be_lost() -> None:
    status = make_status(voters=("a",), recovered_alone=True)
    assert [*recovery_notes(None, status), *recovery_notes(status, status)] == [RECOVERED_ALONE]


@pytest.mark.parametrize(
    "space, warned", [(None, False), (QUOTA // 10, False), (QUOTA // 10 - 1, True), (-5, True)]
)
def test_local_storage_that_is_almost_full_is_a_warning(space: int | None, warned: bool) -> None:
    warning = storage_warning(StorageEstimate(), local_space=space)
    assert ("storage for this site is almost full" in warning) is warned


@pytest.mark.parametrize(
    "usage, quota, warned",
    [
        (10 * GB - 101 * MB, 10 * GB, False),
        (10 * GB - 99 * MB, 10 * GB, True),
        (89 * MB, 100 * MB, False),
        (91 * MB, 100 * MB, True),
        (120 * MB, 100 * MB, True),
    ],
)
def test_a_quota_that_is_almost_used_up_is_a_warning(usage: int, quota: int, warned: bool) -> None:
    warning = storage_warning(StorageEstimate(None, usage, quota), local_space=None)
    assert ("storage for this site is almost full" in warning) is warned


@pytest.mark.parametrize(
    "changes",
    [
        *({"replacement": replacement, "has_pending": True} for replacement in ("moved", "closed")),
        *(
            {"is_outdated": True, "lacks_release": True, "update": update}
            for update in ("stale", "failed")
        ),
        {"is_outdated": True},
        {"has_left_behind": True, "has_old_version": True},
        {"may_recover": True, "has_keepers": True},
        {"connection_error": UNREACHABLE, "has_silent_peer": True},
        {"keeper_error": "A server can say anything. " * 10},
    ],
)
def test_the_longest_banners_are_short(changes: dict[str, Any]) -> None:
    (banner,) = decide(Facts(make_status(leader=None), "list", **changes)).banners
    assert len(banner.text.split()) <= MAX_WORDS["banner"]


@pytest.mark.parametrize(
    "ahead_by, peer, words",
    [
        (86_400, "@k", ["This device's clock is 24 hours ahead of the server's."]),
        (-600, "b", ["This device's clock is 10 minutes behind another device's."]),
        (30, "@k", []),
    ],
)
def test_a_person_is_told_of_a_wrong_clock(ahead_by: float, peer: str, words: list[str]) -> None:
    status = make_status(clock=ClockStatus(ahead_by=ahead_by, differing={peer: -ahead_by}))
    texts = [banner.text for banner in decide(Facts(status, "list")).banners]
    assert texts == [f"{text} Check its date and time." for text in words]


@pytest.mark.parametrize("is_owner", [False, True])
def test_only_an_owner_is_offered_to_set_the_time_back(is_owner: bool) -> None:
    facts = Facts(make_status(clock=ClockStatus(log_ahead_by=86_400)), "list", is_owner=is_owner)
    (banner,) = decide(facts).banners
    assert banner.text.startswith("The time in this list is 24 hours ahead")
    assert ("set-time-back" in banner.buttons) is is_owner
    assert "wrong-time" not in str(decide(facts._replace(is_offline=True)).banners)
