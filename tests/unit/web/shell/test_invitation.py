"""The dialog "Invite"."""

from typing import Any

import pytest
from msgspec.structs import replace

from tests.unit.web.shell.browser import Browser
from wraft.web.shell.invitation import Invitation


def make_invitation(browser: Browser, *, can_share: bool, **settings: Any) -> Invitation:
    """Make it with an event loop that waits for nothing."""
    services: Any = browser.services
    services.settings = replace(services.settings, **settings)
    services.can_share = can_share
    services.call_later = lambda _delay, callback: callback()
    return Invitation(services, browser.key)


def test_the_dialog_has_the_link_as_text_and_as_a_code() -> None:
    browser = Browser()
    page, hosts = browser.page, ("a.localhost", "b.localhost")
    own, other = (f"http://{host}/counter/?shared#{browser.key}/" for host in hosts)
    invitation = make_invitation(browser, can_share=True, hosts=hosts, state="counter")
    code = page.find("field", "code").attributes
    assert "src" not in code, "it is drawn when it is needed"
    invitation.open()
    assert page.find("part", "invite").open
    assert page.find("testid", "invite-link").value == own
    assert page.find("testid", "copy-link").dataset.text == own
    assert code["src"].startswith("data:image/svg+xml")
    (link,) = page.querySelectorAll('a[data-testid="member-link"]')
    assert link.attributes["href"] == other
    assert page.shell.is_shown("share")
    assert page.find("testid", "copy-command").dataset.text == page.text("keep-command") != ""
    invitation.close()
    assert not page.find("part", "invite").open


@pytest.mark.parametrize(
    "settings, advice",
    [
        ({}, "This site has none."),
        ({"keepers": ("/keeper",), "may_keep": False}, "This site has none."),
        ({"keepers": ("/keeper",)}, "Choose “Always available” to get one."),
    ],
)
def test_the_dialog_says_that_a_link_to_view_needs_a_keeper(
    settings: dict[str, Any], advice: str
) -> None:
    browser = Browser()
    make_invitation(browser, can_share=False, **settings)
    assert browser.page.text("view-needs-keeper").endswith(advice)
