"""Tests the view as people use it, but without a browser."""

from wraft.web.template.page import app
from wraft.web.testing import Visit


def test_everybody_sees_a_new_item() -> None:
    """Elements are found by their labels."""
    visit = Visit(app)
    ann, ben = visit.open("Ann"), visit.open("Ben")
    ann.fill("Something new", "milk")
    ann.click("Add")
    assert "milk" in ben.text
