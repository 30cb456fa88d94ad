"""The dialog "Invite"."""

from collections.abc import Callable

from tests.unit.web.fake_page import FakePage
from wraft.web.page.page_urls import MemberLink
from wraft.web.shell.invitation import Invitation

OWN = MemberLink("a.localhost", "http://a.localhost/todo/#key/")
OTHER = MemberLink("b.localhost", "http://b.localhost/todo/#key/")


def make_invitation(
    page: FakePage, others: list[MemberLink], command: str, *, can_share: bool
) -> Invitation:
    """Make it with an event loop that waits for nothing."""

    def call_now(_delay: float, callback: Callable[[], None]) -> None:
        callback()

    return Invitation(
        *(page.shell, OWN, others), command=command, can_share=can_share, call_later=call_now
    )


def test_the_dialog_has_the_link_as_text_and_as_a_code() -> None:
    page = FakePage()
    invitation = make_invitation(page, [OTHER], "wraft run", can_share=True)
    code = page.find("field", "code").attributes
    assert "src" not in code, "it is drawn when it is needed"
    invitation.open()
    assert page.find("part", "invite").open
    assert page.find("testid", "invite-link").value == OWN.url
    assert page.find("testid", "copy-link").dataset.text == OWN.url
    assert code["src"].startswith("data:image/svg+xml")
    (link,) = page.querySelectorAll('a[data-testid="member-link"]')
    assert link.attributes["href"] == OTHER.url
    assert page.shell.is_shown("share")
    assert page.find("testid", "copy-command").dataset.text == page.text("keep-command") != ""
    invitation.close()
    assert not page.find("part", "invite").open


def test_only_what_is_possible_is_offered() -> None:
    page = FakePage()
    invitation = make_invitation(page, [], "", can_share=False)
    assert not page.shell.is_shown("share")
    assert not page.shell.is_shown("other-links")
    assert not page.shell.is_shown("always-there")
    invitation.draw("Nobody can join now.", "")
    assert page.text("invite-problem") == "Nobody can join now."
