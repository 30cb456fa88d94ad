"""What is said until this device has the data."""

from typing import Any

import pytest

from tests.unit.statuses import make_status
from wraft.web.notices.saving import has_data
from wraft.web.shell.opening_screen import describe_opening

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
        ({}, {"introducer": "lost", "error": "No network."}, "No network.", False),
        ({}, {}, "Looking for the list…", False),
        ({}, {"peers": ["connecting"]}, "Connecting to another device…", False),
        ({}, {"peers": ["waiting"], "error": "No way."}, "No way.", False),
        (
            {"connected": ("b",), "peers_in_cluster": ("b",)},
            {"peers": ["connected"]},
            "Getting the list from another device…",
            False,
        ),
        (
            {"connected": ("b",), "peers_in_cluster": ("b",)},
            {"peers": ["connected"], "is_stuck": True},
            "Getting the list from another device…",
            False,
        ),
        (
            {"voters": ("a",), "outgoing": ("@k",), "connected": ("@k",)},
            {"is_stuck": True},
            "Nobody who has this list is here.",
            False,
        ),
        ({"voters": ("@k",), "connected": ("@k",)}, {"is_stuck": True}, "from the server", False),
        ({}, {"is_stuck": True}, "Nobody who has this list is here.", True),
        (
            {"connected": ("b",)},
            {"peers": ["connected", "waiting"], "is_stuck": True},
            "a new link, ask for that. 2 more devices wait.",
            True,
        ),
    ],
)
def test_the_user_learns_which_step_fails(
    changes: dict[str, Any], others: dict[str, Any], sentence: str, needs_sender: bool
) -> None:
    way = {"introducer": "joined", "peers": [], "error": "", "is_stuck": False, **others}
    found = describe_opening(make_status(**{**NEW, **changes}), noun="list", **way)
    assert sentence in found.message
    assert found.needs_sender is needs_sender
