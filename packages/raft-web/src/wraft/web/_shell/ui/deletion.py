"""The question before stored clusters are deleted: what goes, what stays, and what is lost."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Final, NamedTuple

from wraft.web import html as h
from wraft.web._shell.ui.messages import Question, button, count_text

if TYPE_CHECKING:
    from wraft.web._shell.ui.document import Document

_CLEAR_SERVER: Final = (
    "To delete the server's copy too, first open the {noun} and choose “Invite”, “Options”, "
    "“Keep it only on our devices”. That ends the current link for everybody."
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
    what = count_text(len(candidates), noun)
    owner_link = ""
    if len(candidates) == 1:
        (only,) = candidates
        what = f"the old link of “{only.title}”" if only.is_old_link else f"“{only.title}”"
        owner_link = only.owner_link
    if old_links := sum(candidate.old_links for candidate in candidates):
        what += f" and {count_text(old_links, 'old link')}"
    may_clear_server = owner_link and candidates[0].is_on_server
    return Question(
        f"Delete {what} from this browser?",
        list(_consequences(candidates)),
        confirm="Delete",
        cancel="Keep everything",
        more=[_CLEAR_SERVER.format(noun=noun)] if may_clear_server else (),
        is_destructive=True,
        details=_LinkField(document, owner_link).view if owner_link else tuple,
    )


def _consequences(candidates: Sequence[Candidate]) -> Iterator[str]:
    if all(candidate.is_old_link for candidate in candidates):
        yield "The new link is not affected. Anything only in this copy is lost permanently."
    elif all(candidate.is_on_server for candidate in candidates):
        yield "What the server has stays there, and links still open it."
    elif any(candidate.is_on_server for candidate in candidates):
        yield "Anything that neither the server nor another device has is lost permanently."
    else:
        yield "Other devices keep their copies. Anything they lack is lost permanently."
    if any(candidate.has_pending for candidate in candidates):
        yield "Changes that wait here are lost."
    if any(candidate.leaves_copy for candidate in candidates):
        yield "An older copy stays listed."
    if any(candidate.owner_link for candidate in candidates):
        link = "this owner link:" if len(candidates) == 1 else "the owner links."
        yield f"You may be the last owner. To keep your rights, first save {link}"


class _LinkField:
    """The owner link, with a button that copies it."""

    def __init__(self, document: Document, url: str) -> None:
        self._document = document
        self._url = url
        self._label = "Copy"

    def view(self) -> h.Element:
        return h.div(
            h.input(
                readonly=True, value=self._url, aria_label="Owner link", data_testid="owner-link"
            ),
            button(self._label, "copy-owner-link", self._copy, "copy primary"),
            class_="copied link",
        )

    async def _copy(self) -> None:
        self._label = "Not copied"
        with suppress(Exception):  # JsException exists only inside Pyodide.
            await self._document.window.navigator.clipboard.writeText(self._url)
            self._label = "Copied"
