"""The question before something that cannot be undone."""

from tests.unit.web.fake_page import FakePage
from wraft.web.page.messages import Question

QUESTION = Question("Clear?", ("The data is lost.", "All of it."), "Clear", "Keep")


async def test_a_confirmed_question_runs_its_action_once(html: FakePage) -> None:
    done = list[str]()
    html.dialog.ask(QUESTION, lambda: done.append("cleared"))
    assert html.tags("dialog")[0].attributes["modal"]
    assert html.text("question-text") == "The data is lost. All of it."
    assert (html.text("confirm"), html.text("cancel"), done) == ("Clear", "Keep", [])
    (button,) = html.all("confirm")
    html.click("confirm")
    button.handlers["click"]()
    assert done == ["cleared"]
    assert not html.tags("dialog")[0].attributes["modal"]


async def test_a_cancelled_or_replaced_question_runs_nothing(html: FakePage) -> None:
    done = list[str]()
    html.dialog.ask(QUESTION, lambda: done.append("first"))
    html.click("cancel")
    html.dialog.ask(QUESTION, lambda: done.append("second"))
    html.dialog.ask(QUESTION, lambda: done.append("third"))
    html.click("confirm")
    assert done == ["third"]
