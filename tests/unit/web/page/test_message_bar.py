"""The messages above the status line."""

import pytest

from tests.unit.web.fake_page import FakePage
from wraft.web.page.messages import MAX_MESSAGES, MessageBar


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
