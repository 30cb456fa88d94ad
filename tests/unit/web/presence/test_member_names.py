"""The names of members are known while they are away."""

from __future__ import annotations

from wraft.storage.localstorage.fake import FakeArea
from wraft.web.app import Person
from wraft.web.presence.member_names import MAX_NAMES, MemberNames, clear_names


def person(member: str, name: str) -> Person:
    return Person(member, name, "#123456", "")


def test_names_replace_ids_also_after_a_reload() -> None:
    area = FakeArea()
    MemberNames(area, "todo", "s").learn([person("1a-2b", "Ada"), person("3c-4d", "Bo")])
    names = MemberNames(area, "todo", "s")
    assert names.put_into("Missing: 1a-2b, 3c-4d, 5e-6f.") == "Missing: Ada, Bo, 5e-6f."
    assert names.put_into("Device 1a-2b is new.") == "Ada's device is new."
    clear_names(area, "todo", "s")
    assert MemberNames(area, "todo", "s").put_into("1a-2b") == "1a-2b"


def test_who_was_seen_last_is_remembered() -> None:
    names = MemberNames(FakeArea(), "todo", "s")
    for number in range(MAX_NAMES + 1):
        names.learn([person(f"id-{number:02}", f"Name {number:02}")])
    assert names.put_into("id-00, id-01") == "id-00, Name 01"
