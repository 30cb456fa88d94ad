"""The screens and regions around an app."""

import asyncio
from unittest.mock import Mock

import pytest

from tests.unit.web.fake_page import FakePage
from wraft.web import html as h
from wraft.web._shell.ui.messages import MAX_MESSAGES, MessageBar, Question


async def test_an_app_that_was_left_leaves_nothing_behind(html: FakePage) -> None:
    html.show_app(Mock(), Mock())
    html.show("bar", lambda: h.p(data_testid="bar"))
    html.set_data_title("Groceries")
    html.remove_app()
    html.app_root.replaceChildren.assert_called_once_with()
    assert (html.title, html.data_title, html.is_shown("bar")) == ("counter", "", False)


async def test_a_task_that_fails_shows_the_error_screen_without_the_bar(html: FakePage) -> None:
    async def fail() -> None:
        raise ValueError("no luck")

    html.show("bar", lambda: h.p(data_testid="bar"))
    await asyncio.wait([html.spawn(fail())])
    assert "no luck" in html.screens.showError.call_args.args[0]
    assert (html.screen, html.is_shown("bar")) == ("error", False)


# --- The question before something that cannot be undone -----------------------------------------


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


@pytest.mark.parametrize("is_destructive", [False, True])
async def test_only_a_destructive_question_is_red(html: FakePage, *, is_destructive: bool) -> None:
    html.dialog.ask(QUESTION._replace(is_destructive=is_destructive), lambda: None)
    assert (html.all("confirm")[0].attributes["class"] == "danger") is is_destructive


async def test_a_cancelled_or_replaced_question_runs_nothing(html: FakePage) -> None:
    done = list[str]()
    html.dialog.ask(QUESTION, lambda: done.append("first"))
    html.click("cancel")
    html.dialog.ask(QUESTION, lambda: done.append("second"))
    html.dialog.ask(QUESTION, lambda: done.append("third"))
    html.click("confirm")
    assert done == ["third"]


# --- The messages above the status line ----------------------------------------------------------


@pytest.fixture
def bar(html: FakePage) -> MessageBar:
    return html.messages


async def test_an_equal_message_is_counted(bar: MessageBar, html: FakePage) -> None:
    bar.show("A.")
    bar.show("B.", "note")
    bar.show("A.")
    assert html.lines == ["A. (2 times)", "B."]
    assert [message.kind for message in bar.messages] == ["error", "note"]


async def test_a_new_message_replaces_the_oldest(bar: MessageBar, html: FakePage) -> None:
    for number in range(MAX_MESSAGES + 2):
        bar.show(f"{number}.")
    assert html.lines == ["2.", "3.", "4."]


async def test_messages_can_be_dismissed(bar: MessageBar, html: FakePage) -> None:
    bar.show("A.")
    bar.show("B.")
    html.click("dismiss")
    assert html.lines == ["B."]
    bar.dismiss("A.")
    assert html.lines == ["B."]
    bar.clear()
    assert html.lines == []
