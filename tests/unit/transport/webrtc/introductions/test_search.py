"""When a member asks its peers about others."""

from random import Random

from wraft.transport.webrtc.mesh.introductions import Search


def test_its_memory_has_a_limit() -> None:
    search = Search(Random(1))
    search.add_missing(0.0, map(str, range(1000)))
    assert len(search.take_missing(1.0)) == 256
