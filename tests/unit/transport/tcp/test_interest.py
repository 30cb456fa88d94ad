"""A member connects to the peers that it needs, or to all if it reaches none of these."""

from wraft.transport.tcp._mesh import Interest


def test_others_are_accepted_unless_the_member_refuses_them() -> None:
    interest = Interest()
    interest.choose(frozenset({"a"}), accept_others=True)
    assert interest.needs("a", 0, ["a"])
    assert not interest.needs("b", 0, ["a"])
    assert interest.accepts("b", 0, ["a"])
    interest.choose(frozenset({"a"}), accept_others=False)
    assert not interest.accepts("b", 0, ["a"])


def test_who_reaches_no_needed_peer_for_a_while_needs_all() -> None:
    interest = Interest()
    interest.choose(frozenset({"a"}), accept_others=False)
    assert not interest.needs("b", 10, [])
    assert not interest.needs("b", 12.9, ["b"])
    assert interest.needs("b", 13, ["b"])
    assert not interest.needs("b", 14, ["a", "b"])
    assert not interest.needs("b", 15, ["b"])


def test_who_needs_nobody_is_content_with_any_peer() -> None:
    interest = Interest()
    interest.choose(frozenset(), accept_others=True)
    assert not interest.needs_all(0, [])
    assert interest.needs_all(3, [])
    assert not interest.needs_all(4, ["b"])
