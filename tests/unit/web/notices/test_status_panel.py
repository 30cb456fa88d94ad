"""The rows of the status panel."""

from tests.unit.statuses import make_status
from wraft.core import PeerStatus
from wraft.web.notices.status_panel import (
    MemberRow,
    member_rows,
)


def test_each_known_node_is_listed_once() -> None:
    status = make_status(
        outgoing=("a", "old"),
        learners=("new",),
        connected=("b", "new", "other"),
        progress={"b": PeerStatus(6, 7, 1, "replicate")},
        recovering_members=("b",),
    )
    b = ("recovers lost data", "has 6, next 7, 1 in flight")
    assert member_rows(status) == [
        MemberRow("a", "this device", "leader", "connected", "", ""),
        MemberRow("b", "", "voter", "connected", *b),
        MemberRow("c", "", "voter", "not connected", "", ""),
        MemberRow("old", "", "leaving", "not connected", "", ""),
        MemberRow("new", "", "learner", "connected", "", ""),
        MemberRow("other", "", "not a member yet", "connected", "", ""),
    ]
