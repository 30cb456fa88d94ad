"""The question before stored clusters are deleted: what goes, what stays, and what is lost."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Final, NamedTuple

from wraft.web import html as h
from wraft.web._i18n import N_, _, ngettext
from wraft.web._shell.ui.messages import Question, button

if TYPE_CHECKING:
    from wraft.web._shell.ui.document import Document

_CLEAR_SERVER: Final = N_(
    "To delete the server's copy too, first open the {noun} and choose “Invite”, "
    "“Options”, “Keep it only on our devices”. That ends the current link for everybody."
)


class Candidate(NamedTuple):
    """A row of the overview that the user wants to delete."""

    title: str
    is_on_server: bool = False
    is_old_link: bool = False
    has_pending: bool = False
    owner_link: str = ""  # if this device is an owner, and the data continues elsewhere
    old_links: int = 0  # how many are deleted with it
    leaves_copy: bool = False  # under a link that this one only claims to replace


def deletion_question(document: Document, candidates: Sequence[Candidate]) -> Question:
    """Return the question for one cluster, or for all that this browser has."""
    noun = document.settings.noun
    owner_link = candidates[0].owner_link if len(candidates) == 1 else ""
    may_clear_server = owner_link and candidates[0].is_on_server
    return Question(
        _title(candidates, noun),
        list(_consequences(candidates)),
        confirm=_("Delete"),
        cancel=_("Keep everything"),
        more=[_(_CLEAR_SERVER, noun=noun)] if may_clear_server else (),
        is_destructive=True,
        details=_LinkField(document, owner_link).view if owner_link else tuple,
    )


def _title(candidates: Sequence[Candidate], noun: str) -> str:
    if len(candidates) == 1:
        return _title_for_one(candidates[0])
    if old_links := sum(candidate.old_links for candidate in candidates):
        return ngettext(
            "Delete {n} {noun} and {old_links} from this browser?",
            "Delete {n} {nouns} and {old_links} from this browser?",
            len(candidates),
            noun=noun,
            # Translators: This fills {old_links} in the question before a deletion.
            old_links=ngettext("{n} old link", "{n} old links", old_links),
        )
    return ngettext(
        "Delete {n} {noun} from this browser?",
        "Delete {n} {nouns} from this browser?",
        len(candidates),
        noun=noun,
    )


def _title_for_one(candidate: Candidate) -> str:
    title = candidate.title
    if candidate.old_links and candidate.is_old_link:
        return ngettext(
            "Delete the old link of “{title}” and {n} old link from this browser?",
            "Delete the old link of “{title}” and {n} old links from this browser?",
            candidate.old_links,
            title=title,
        )
    if candidate.old_links:
        return ngettext(
            "Delete “{title}” and {n} old link from this browser?",
            "Delete “{title}” and {n} old links from this browser?",
            candidate.old_links,
            title=title,
        )
    if candidate.is_old_link:
        return _("Delete the old link of “{title}” from this browser?", title=title)
    return _("Delete “{title}” from this browser?", title=title)


def _consequences(candidates: Sequence[Candidate]) -> Iterator[str]:
    if all(candidate.is_old_link for candidate in candidates):
        yield _("The new link is not affected. Anything only in this copy is lost permanently.")
    elif all(candidate.is_on_server for candidate in candidates):
        yield _("What the server has stays there, and links still open it.")
    elif any(candidate.is_on_server for candidate in candidates):
        yield _("Anything that neither the server nor another device has is lost permanently.")
    else:
        yield _("Other devices keep their copies. Anything they lack is lost permanently.")
    if any(candidate.has_pending for candidate in candidates):
        yield _("Changes that wait here are lost.")
    if any(candidate.leaves_copy for candidate in candidates):
        yield _("An older copy stays listed.")
    if any(candidate.owner_link for candidate in candidates):
        if len(candidates) == 1:
            yield _("You may be the last owner. To keep your rights, first save this owner link:")
        else:
            yield _("You may be the last owner. To keep your rights, first save the owner links.")


class _LinkField:
    """The owner link, with a button that copies it."""

    def __init__(self, document: Document, url: str) -> None:
        self._document = document
        self._url = url
        self._label = _("Copy")

    def view(self) -> h.Element:
        return h.div(
            h.input(
                readonly=True, value=self._url, aria_label=_("Owner link"), data_testid="owner-link"
            ),
            button(self._label, "copy-owner-link", self._copy, "copy primary"),
            class_="copied link",
        )

    async def _copy(self) -> None:
        self._label = _("Not copied")
        with suppress(Exception):  # JsException exists only inside Pyodide.
            await self._document.window.navigator.clipboard.writeText(self._url)
            self._label = _("Copied")
