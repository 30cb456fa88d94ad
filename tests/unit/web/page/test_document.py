"""The screens and regions around an app."""

import asyncio
from unittest.mock import Mock

from tests.unit.web.fake_page import FakePage
from wraft.web import html as h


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
