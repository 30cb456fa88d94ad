"""The status bar's sentence."""

import re
from itertools import product
from typing import Any

import pytest

from tests.unit.statuses import make_status
from wraft.core.errors import Superseded
from wraft.core.status import Comparison, Mismatch
from wraft.web._shell.ui.facts import Facts
from wraft.web._shell.ui.obstacles import stopped_notice
from wraft.web._shell.ui.saving import describe_saving
from wraft.web._shell.ui.screen import decide

ALONE: dict[str, Any] = {"voters": ("a",), "connected": (), "fault_tolerance": 0}
COUPLE = {**ALONE, "learners": ("b",), "connected": ("b",)}
GUEST = {**COUPLE, "node_id": "b", "connected": ("a",)}
SERVER = {**GUEST, "voter_priorities": {"a": 2, "b": 1}}
LEARNER: dict[str, Any] = {"node_id": "d", "learners": ("d",), "connected": ("a", "b", "c")}
SERVERS = {**LEARNER, "voter_priorities": dict.fromkeys("abc", 2)}
KEPT: dict[str, Any] = {**ALONE, "voters": ("@k",), "learners": ("a",), "connected": ("@k",)}
MOVING = {**ALONE, "outgoing": ("@k",), "connected": ("@k",)}
NOBODY: dict[str, Any] = {"connected": (), "leader": None}

EXAMPLES: list[tuple[dict[str, Any], str, str]] = [
    # A partner who has left may have a copy, and this device does not know.
    (ALONE, "fragile", "Saved on this device. To share it, keep it open."),
    ({**ALONE, "connected": ("new",)}, "fragile", "Saved on this device."),
    (COUPLE, "fragile", "Saved. 2 devices connected. Changes need this device."),
    (GUEST, "fragile", "Saved. 2 devices connected. Changes need the other one."),
    (
        {**GUEST, "learners": ("b", "c"), "connected": ("a", "c")},
        "fragile",
        "Saved. 3 devices connected.",
    ),
    ({**GUEST, **NOBODY}, "fragile", "Changes wait here. Nobody else is connected."),
    ({}, "safe", "Saved. 3 devices connected. Any one can be closed."),
    (LEARNER, "safe", "Saved. 4 devices connected. Any one can be closed."),
    (
        {"connected": ("b",), "fault_tolerance": 0},
        "fragile",
        "Saved. 2 devices connected. Changes need both.",
    ),
    (
        {"voters": tuple("abcde"), "fault_tolerance": 0},
        "fragile",
        "Saved. 3 devices connected. Changes need 3 of them.",
    ),
    (
        {"lagging_members": ("c",), "fault_tolerance": 0},
        "fragile",
        "Saved. 3 devices connected. Changes need 2 of them.",
    ),
    (
        {"lagging_members": ("b", "c"), "fault_tolerance": 0},
        "fragile",
        "Saving is slow. A device is behind.",
    ),
    ({**LEARNER, "connected": ("a",)}, "fragile", "Saved via another device."),
    (SERVER, "safe", "Saved on a server. You can close this page."),
    (SERVERS, "safe", "Saved on a server. You can close this page."),
    ({**SERVER, **NOBODY}, "halted", "Changes wait here. The server is not connected."),
    ({**SERVERS, **NOBODY}, "halted", "Changes wait here. Too few servers answer."),
    (KEPT, "safe", "Saved on a server. You can close this page."),
    ({**KEPT, "settled": False}, "fragile", "Saving on the server… Keep this page open."),
    ({**KEPT, **NOBODY}, "halted", "Changes wait here. The server is not connected."),
    ({**KEPT, "leader": None}, "fragile", "Connecting…"),
    (
        {**KEPT, "leader": "c", "connected": ("c",)},
        "fragile",
        "Saved via another device. The server is not connected.",
    ),
    # A keeper is no device.
    (
        {**ALONE, "learners": ("@k",), "connected": ("@k",)},
        "fragile",
        "Saved on this device. To share it, keep it open.",
    ),
    (MOVING, "fragile", "Saving on the server… Keep this page open."),
    ({**MOVING, **NOBODY}, "halted", "Changes wait here. The server is not connected."),
    (NOBODY, "fragile", "Changes wait here. Nobody else is connected."),
    ({"connected": ()}, "fragile", "Changes wait here. Nobody else is connected."),
    ({**NOBODY, "connected": ("new",)}, "halted", "Changes wait here. A device must come back."),
    (
        {**NOBODY, "voters": ("a",), "outgoing": ("a", "b", "c"), "connected": ("new",)},
        "halted",
        "Changes wait here. A device must come back.",
    ),
    (
        {**NOBODY, "voters": tuple("abcdefg"), "connected": ("b",)},
        "halted",
        "Changes wait here. 2 devices must come back.",
    ),
    ({"leader": None}, "fragile", "Connecting…"),
    ({"comparison": Comparison(awaits_leader=True)}, "fragile", "Checking the newest changes…"),
    ({"recovering": True}, "fragile", "Getting the newest changes…"),
    ({**LEARNER, "learners": ()}, "fragile", "Getting the newest changes…"),
    (
        {"leader": None, "recovering_members": ("a", "b")},
        "halted",
        "Changes may be missing. Open the other devices.",
    ),
    (
        {"comparison": Comparison(3, ("a",), Mismatch(("a",), 4, 9))},
        "halted",
        "This device has other data. Keep this page open.",
    ),
    (
        {"state_error": "It differs.", "comparison": Comparison(replay_differs=True)},
        "halted",
        "What you see may be wrong. Changes wait here.",
    ),
    ({"state_error": "Too new."}, "halted", "This page is out of date. Changes wait here."),
    (
        {"leader": None, "outdated_members": ("a", "b", "c")},
        "halted",
        "Changes wait here. The others need an update.",
    ),
    ({"error": "No disk."}, "halted", "This device has stopped. It saves no more changes."),
    ({"error_type": "Removed"}, "halted", "This device was removed. It gets no more changes."),
    (
        {"error_type": "Removed", "removed_by_recovery": True},
        "halted",
        "Restored on another device. This copy gets no changes.",
    ),
]


@pytest.mark.parametrize("changes, level, text", EXAMPLES)
def test_each_state_has_its_sentence(changes: dict[str, Any], level: str, text: str) -> None:
    saving = describe_saving(make_status(**changes))
    assert (saving.level, f"{saving.message} {saving.advice}".strip()) == (level, text)
    assert max(len(saving.message), len(saving.advice)) <= 28, "it must fit a phone"


def test_no_sentence_claims_more_than_the_status_says() -> None:
    groups = ("", "b", "c", "bc", "bd", "bcd", "x")
    for voters, outgoing, connected, lagging, leader, priority in product(
        ("a", "b", "ab", "abc", "bcd", "abcde"), ("", "a", "abc"), groups, groups, "ab-", (1, 2)
    ):
        if leader == "b" and "b" not in connected:
            continue
        status = make_status(
            voters=tuple(voters),
            outgoing=tuple(outgoing),
            learners=tuple({*"abcd"} - {*voters, *outgoing}),
            connected=tuple(connected),
            lagging_members=tuple(lagging),
            leader=None if leader == "-" else leader,
            fault_tolerance=0,
            voter_priorities={"a": 1, **dict.fromkeys("bcde", priority)},
        )
        slow = " ".join(describe_saving(status, is_slow=True)[1:])
        assert "Saved" not in slow, (slow, status)
        text = " ".join(describe_saving(status)[1:])
        has_majority = all(
            2 * len({*group} & {"a", *connected}) > len(group)
            for group in (voters, outgoing)
            if group
        )
        if "Saved" in text:
            assert leader == "b" or (leader == "a" and has_majority), (text, status)
        if "wait" in text:
            assert not has_majority, (text, status)
        if "Nobody else" in text:
            assert not connected, (text, status)
        if "server" in text or "You can close" in text:
            assert priority == 2, (text, status)
        if "You can close" in text:
            assert "a" not in voters + outgoing, (text, status)
        assert not re.search(r"Saved on \d", text), "a connected member may lack a saved change"
        assert not any(f"{number} {noun}" in text for number in "01" for noun in ("dev", "serv"))


def test_a_device_that_has_stopped_says_why_and_what_to_do() -> None:
    assert stopped_notice(make_status()) == ""
    assert stopped_notice(make_status(error="It was removed.", error_type="Removed")) == ""
    (banner,) = decide(Facts(make_status(error="The disk is full."), "list")).banners
    assert banner.text == "This device has stopped. Reload the page to continue."
    assert (
        banner.more
        == "The reason: The disk is full. The other devices have everything that was saved."
    )
    assert "incarnation" not in stopped_notice(
        make_status(error=str(Superseded()), error_type="Superseded")
    )
