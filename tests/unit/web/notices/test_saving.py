"""The status bar's sentence."""

import pytest

from tests.unit.statuses import make_status
from wraft.core.errors import Superseded
from wraft.web.notices.saving import describe_saving, stopped_notice

ALONE = {"voters": ("a",), "connected": (), "fault_tolerance": 0}


@pytest.mark.parametrize(
    "changes, level, sentence",
    [
        (ALONE, "fragile", "Only on this device. Invite two more to keep it safe."),
        (
            {**ALONE, "learners": ("b",), "connected": ("b",)},
            "fragile",
            "On 2 devices. Invite one more to keep it safe.",
        ),
        (
            {**ALONE, "learners": ("b", "c"), "connected": ("b", "c")},
            "fragile",
            "Saving on 3 devices…",
        ),
        ({**ALONE, "target_size": 1}, "fragile", "Saved on one device only."),
        ({}, "safe", "Saved on 3 devices. Any one can be closed."),
        (
            {"node_id": "d", "learners": ("d",), "connected": ("a", "b", "c")},
            "safe",
            "Saved on 3 devices. Any one can be closed.",
        ),
        (
            {"connected": ("b",), "fault_tolerance": 0},
            "fragile",
            "Saved on 2 of 3 devices. If one closes, new changes wait for it.",
        ),
        (
            {"lagging_members": ("c",), "fault_tolerance": 0},
            "fragile",
            "Saved on 2 of 3 devices. If one closes, new changes wait for it.",
        ),
        (  # Only its leader can be reached from here, and the leader reaches the others.
            {"node_id": "d", "learners": ("d",), "connected": ("a",), "leader": "a"},
            "fragile",
            "Saved on 2 devices or more.",
        ),
        (
            {"connected": (), "leader": None},
            "fragile",
            "Nobody else is here. Your changes are kept, and sent later.",
        ),
        (
            {"voters": tuple("abcde"), "connected": ("b",), "leader": None},
            "halted",
            "Waiting for one more device. Your changes are kept here.",
        ),
        (
            {"voters": tuple("abcdefg"), "connected": ("b",), "leader": None},
            "halted",
            "Waiting for two more devices. Your changes are kept here.",
        ),
        ({"leader": None}, "fragile", "Connecting…"),
        ({"recovering": True}, "fragile", "This device is getting the newest changes."),
        (
            {"leader": None, "recovering_members": ("a", "b")},
            "halted",
            "The newest changes may be missing here. Open the other devices.",
        ),
        (
            {"problem": "The disk is full."},
            "halted",
            "This device has stopped. The others continue without it.",
        ),
        ({"removed": True}, "halted", "This device takes no part any more."),
    ],
)
def test_the_sentence_says_on_how_many_devices_the_data_is(
    changes: dict[str, object], level: str, sentence: str
) -> None:
    assert describe_saving(make_status(**changes)) == (level, sentence)


def test_a_device_that_has_stopped_says_why_and_what_to_do() -> None:
    assert stopped_notice(make_status()) == ""
    assert stopped_notice(make_status(problem="It was removed.", removed=True)) == ""
    assert stopped_notice(make_status(problem="The disk is full.")) == (
        "This device has stopped: The disk is full. The other devices have everything that was "
        "saved. Reload the page to go on."
    )
    notice = stopped_notice(make_status(problem="Delete something, then reload."))
    assert notice.lower().count("reload") == 1
    assert "incarnation" not in stopped_notice(make_status(problem=str(Superseded())))
