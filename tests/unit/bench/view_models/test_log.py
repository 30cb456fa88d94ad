from typing import Any

from bench.view_models.log import MIN_ENTRIES, LogModel, Segment, log_model
from tests.unit.statuses import make_status
from wraft.core.observability.status import PeerStatus

NAMES = {"b": "bob", "c": "carol"}


def model(reported: dict[str, tuple[int, float | None]] | None = None, **changes: Any) -> LogModel:
    fields: dict[str, Any] = {
        "last_log_index": 100,
        "commit_index": 80,
        "applied_index": 75,
        "log_terms": ((1, 1), (51, 7)),
    }
    return log_model(make_status(**{**fields, **changes}), reported or {}, NAMES)


def progress(**match: int) -> dict[str, PeerStatus]:
    return {peer: PeerStatus(index, index + 1, 1, "replicate") for peer, index in match.items()}


def test_strips_have_segments_by_term_and_borders() -> None:
    log = model()
    assert (log.whole.first, log.whole.last) == (1, 100)
    assert log.whole.segments == (Segment(0, 50, 1, 1), Segment(50, 50, 7, 1))
    assert (log.whole.committed, log.whole.applied, log.whole.snapshot) == (80, 75, None)
    assert log.newest.last - log.newest.first + 1 == MIN_ENTRIES
    assert log.newest.committed == round(100 * (80 - 36) / 64, 2)


def test_a_leader_knows_the_positions_of_its_followers() -> None:
    positions = model({"b": (5, 1.0)}, progress=progress(b=97, c=0)).positions
    assert [(each.name, each.text, each.source) for each in positions] == [
        ("bob", "97, 3 behind", "from the leader"),
        ("carol", "not known yet", "from the leader"),
    ]


def test_a_log_without_entries_can_be_drawn() -> None:
    empty = model(last_log_index=0, commit_index=0, applied_index=0, log_terms=())
    assert (empty.newest.first, empty.newest.last, empty.newest.segments) == (1, 1, ())
    assert empty.newest.committed is None
    after_snapshot = model(last_log_index=500, commit_index=500, snapshot_index=500, log_terms=())
    assert (after_snapshot.whole.first, after_snapshot.whole.last) == (500, 500)
    assert after_snapshot.whole.snapshot == 100
