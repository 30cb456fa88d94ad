"""Makes statuses for tests."""

from typing import Any

from msgspec.structs import replace

from wraft.core import Role
from wraft.core.status import Status


def make_status(**changes: Any) -> Status:
    """Make the status of a healthy leader of three members, with some fields changed.

    A field of a group is named by itself (`settled`), or after its group (`state_error`).
    """
    fields: dict[str, Any] = {
        "node_id": "a",
        "role": Role.LEADER,
        "term": 2,
        "leader": "a",
        "voted_for": "a",
        "commit_index": 7,
        "applied_index": 7,
        "last_index": 9,
        "last_term": 2,
        "durable_index": 8,
        "voters": ("a", "b", "c"),
        "learners": (),
        "target_size": 3,
        "connected": ("b", "c"),
        "fault_tolerance": 1,
        "error": None,
    }
    fields |= changes
    status = Status(**{key: fields.pop(key) for key in Status.__struct_fields__ if key in fields})
    for group in ("log", "configuration", "peers", "recovery", "state"):
        part = getattr(status, group)
        for key in list(fields):
            if (name := key.removeprefix(f"{group}_")) in part.__struct_fields__:
                part = replace(part, **{name: fields.pop(key)})
        status = replace(status, **{group: part})
    assert not fields, "Status has no such fields"
    return status
