"""Tests the view as people use it, but without a browser."""

from wraft.web._tools.template.page import app
from wraft.web.testing import Visit


def test_offline_changes_affect_only_the_intended_item() -> None:
    """Elements are found by their labels. Ann's commands are applied after Ben's."""
    visit = Visit(app)
    ann, ben = visit.open("Ann"), visit.open("Ben")
    ann.go_offline()
    for person, text in (ben, "Ladder"), (ann, "Typo"):
        person.fill("Something new", text)
        person.click("Add")
    ann.click("Remove", near="Typo")
    ann.go_online()
    assert "Ladder" in ann.text
    assert "Typo" not in ben.text
