"""The messages above the status line."""

import pytest

from tests.unit.web.fake_page import FakePage
from wraft.web.page.messages import MAX_MESSAGES, MessageBar


@pytest.fixture
def bar(html: FakePage) -> MessageBar:
    return MessageBar(html.shell)


def lines(html: FakePage) -> list[str]:
    """The messages that are shown."""
    bar = html.find("part", "messages")
    return [] if bar.hidden else [line.nodes[0].textContent for line in bar.nodes]


def test_an_equal_message_is_counted(bar: MessageBar, html: FakePage) -> None:
    bar.show("A.")
    bar.show("B.", "note")
    bar.show("A.")
    assert lines(html) == ["A. (2 times)", "B."]
    assert [message.kind for message in bar.messages] == ["error", "note"]


def test_a_new_message_replaces_the_oldest(bar: MessageBar, html: FakePage) -> None:
    for number in range(MAX_MESSAGES + 2):
        bar.show(f"{number}.")
    assert lines(html) == ["2.", "3.", "4."]


def test_messages_can_be_dismissed(bar: MessageBar, html: FakePage) -> None:
    bar.show("A.")
    bar.show("B.")
    (button, _) = html.buttons("dismiss")
    bar.dismiss(button.dataset.text)
    bar.dismiss("A.")
    assert lines(html) == ["B."]
    bar.clear()
    assert lines(html) == []
