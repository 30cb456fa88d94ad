from bench.view.raw_state import raw_state
from tests.unit.statuses import make_status
from wraft.core.status import PeerStatus


def facts(text: str) -> dict[str, str]:
    lines = (line.partition("  ") for line in text.splitlines())
    return {name.strip(): value.strip() for name, _, value in lines}


def test_the_text_has_the_status_and_only_the_start_of_the_cluster_key() -> None:
    progress = {"b": PeerStatus(7, 8, 1, "replicate")}
    status = make_status(progress=progress, connected=("b",), log_terms=((1, 2),))
    assert facts(raw_state(status, "5e55" + "0" * 28)) == {
        "role": "leader",
        "leader": "a",
        "node id": "a",
        "cluster key": "5e55...",
        "cluster size": "3 of 3",
        "peers": "b, c",
        "peers online": "b",
        "voted for": "a",
        "term": "2",
        "last log index": "9",
        "last log term": "2",
        "durable index": "8",
        "commit index": "7",
        "last applied": "7",
        "snapshot index": "0",
        "first log index": "1",
        "fault tolerance": "1",
        "error": "none",
        "b next index": "8",
        "b match index": "7",
        "b in flight": "1",
        "b state": "replicate",
    }
