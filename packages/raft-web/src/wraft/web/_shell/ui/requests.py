"""The banners about requests to continue as a person, and the dialog that answers one."""

from collections.abc import Callable
from functools import partial

from wraft.web import html as h
from wraft.web._i18n import _
from wraft.web._shell.model.consent import Request
from wraft.web._shell.model.presence import Presence
from wraft.web._shell.ui.bar import Actions, banners_view
from wraft.web._shell.ui.document import Document
from wraft.web._shell.ui.facts import Banner
from wraft.web._shell.ui.messages import button, dialog, line


class Requests:
    """Shows this device's request, and the first one that its user may answer.

    :param show_own: opens the dialog about this device's request
    :param update: publishes an answer
    """

    def __init__(
        self,
        document: Document,
        presence: Presence,
        show_own: Callable[[], None],
        update: Callable[[], None],
    ) -> None:
        self._noun = document.settings.noun
        self._presence = presence
        self._identity = presence.identity
        self._consent = presence.identity.consent
        self._show_own = show_own
        self._update = update
        self._opened: Request | None = None
        self._is_code_wrong = False

    def view(self) -> h.Child:
        if self._presence.is_closed:
            return None
        requests = self._identity.requests()
        if self._opened not in requests:
            self._opened = None
        actions: Actions = {
            "show-request": self._show_own,
            "dismiss-request": self._consent.withdraw,
            "dismiss-personal-link": self._consent.drop_claim,
        }
        banners = self._own_banners()
        if requests:
            banners.append(self._banner(requests[0]))
            actions["answer-request"] = partial(self._open, requests[0])
        content = None if self._opened is None else self._question(self._opened)
        return banners_view(_("Requests"), banners, actions), dialog(
            "request", content, self._close
        )

    def _own_banners(self) -> list[Banner]:
        consent = self._consent
        banners = []
        if self._presence.has_wrong_personal_link:
            text = _(
                "This personal link is incomplete, or belongs to another {noun}.", noun=self._noun
            )
            banners.append(_notice("wrong-personal-link", text, "dismiss-personal-link", _("OK")))
        if consent.request and not consent.is_entitled(consent.request.person):
            name = self._identity.directory.name_of(consent.request.person)
            if consent.is_declined:
                text = _(
                    "Your request to continue as {name} was declined, or replaced by another.",
                    name=name,
                )
                banners.append(_notice("own-request", text, "dismiss-request", _("OK")))
            else:
                current = self._identity.profile.shown_name
                text = _(
                    "You are {current} until you are confirmed as {name}.",
                    current=current,
                    name=name,
                )
                banners.append(_notice("own-request", text, "show-request", _("Show the code")))
        return banners

    def _banner(self, request: Request) -> Banner:
        if request.person == self._identity.profile.id:
            text = _("Another device asks to continue as you.")
        else:
            name = self._identity.directory.name_of(request.person)
            text = _("Another device asks to continue as {name}.", name=name)
        return _notice("person-request", text, "answer-request", _("Answer…"))

    def _title_and_warning(self, request: Request) -> tuple[str, str]:
        noun = self._noun
        if request.person == self._identity.profile.id:
            return _("Let another device continue as you?"), _(
                "It could then do anything as you in this {noun}. If it is yours, type the "
                "code that it shows.",
                noun=noun,
            )
        name = self._identity.directory.name_of(request.person)
        return _("Let another device continue as {name}?", name=name), _(
            "It could then do anything as {name} in this {noun}. Ask {name} for the code that "
            "it shows, and take it from nobody else.",
            name=name,
            noun=noun,
        )

    def _question(self, request: Request) -> h.Element:
        title, warning = self._title_and_warning(request)
        is_sending = self._consent.is_answered(request)
        decline = partial(self._answer, request, approves=False)
        error = _("That is not the code of this request.") if self._is_code_wrong else ""
        return h.form(
            h.h2(title, id="raft-request"),
            h.p(warning),
            h.label(_("Code"), for_="raft-code"),
            h.input(
                id="raft-code",
                name="code",
                inputmode="numeric",
                autocomplete="off",
                autofocus=True,
                data_testid="typed-code",
            ),
            line("wrong-code", error, "problem", "alert"),
            line(
                "answer-state", _("Sending your answer…") if is_sending else "", "quiet", "status"
            ),
            h.p(
                h.button(
                    _("Allow"),
                    type="submit",
                    class_="primary",
                    disabled=is_sending,
                    data_testid="allow-request",
                ),
                button(_("Decline"), "decline-request", decline, "", disabled=is_sending),
                button(_("Later"), "close-answer", self._close, ""),
                class_="buttons",
            ),
            on_submit=self._allow,
        )

    def _open(self, request: Request) -> None:
        self._opened = request
        self._is_code_wrong = False

    def _close(self) -> None:
        self._opened = None

    def _allow(self, code: str) -> None:
        if self._opened is None:
            return
        if "".join(code.split()) == self._opened.code:
            self._answer(self._opened, approves=True)
        else:
            self._is_code_wrong = True

    def _answer(self, request: Request, *, approves: bool) -> None:
        self._is_code_wrong = False
        self._consent.answer(request, approves=approves)
        self._update()


def _notice(name: str, text: str, action: str, label: str) -> Banner:
    return Banner(name, text, buttons={action: label}, kind="calm")
