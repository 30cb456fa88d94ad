"""The question before something that cannot be undone."""

from tests.unit.web.fake_page import FakePage
from wraft.web.page.messages import ConfirmDialog, Question

QUESTION = Question("Clear?", ("The data is lost.", "All of it."), "Clear", "Keep")


def test_a_confirmed_question_runs_its_action_once(html: FakePage) -> None:
    dialog, done = ConfirmDialog(html.shell), list[str]()
    dialog.ask(QUESTION, lambda: done.append("cleared"))
    assert html.find("part", "question").open
    assert html.text("question-text") == "The data is lost.All of it."
    assert (html.text("confirm"), html.text("cancel"), done) == ("Clear", "Keep", [])
    dialog.answer(confirmed=True)
    dialog.answer(confirmed=True)
    assert done == ["cleared"]
    assert not html.find("part", "question").open


def test_a_cancelled_or_replaced_question_runs_nothing(html: FakePage) -> None:
    dialog, done = ConfirmDialog(html.shell), list[str]()
    dialog.ask(QUESTION, lambda: done.append("first"))
    dialog.answer(confirmed=False)
    dialog.ask(QUESTION, lambda: done.append("second"))
    dialog.ask(QUESTION, lambda: done.append("third"))
    dialog.answer(confirmed=True)
    assert done == ["third"]
