"""Tells the users of Safari what protects their data, before the browser deletes it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Final

from wraft.core import is_keeper
from wraft.web._i18n import _
from wraft.web._shell.storage.storage_manager import may_expire
from wraft.web._shell.ui.facts import Banner, Facts

if TYPE_CHECKING:
    from wraft.web._shell.model.ownership import Ownership
    from wraft.web._shell.storage.cluster_store import ClusterStore
    from wraft.web._shell.ui.document import Document

_DISMISSED: Final = "raft-web-expiry/{app}/{name}"
"""`true` once the user has dismissed the notice for this cluster."""


class ExpiryNotice:
    """A banner that appears when the user changes something, until it is dismissed.

    :param opens_links: whether this page can open an owner link or a saved file
    """

    def __init__(
        self, document: Document, store: ClusterStore, ownership: Ownership, *, opens_links: bool
    ) -> None:
        self._document = document
        self._store = store
        self._ownership = ownership
        self._opens_links = opens_links
        self._is_dismissed = store.load(_DISMISSED, bool)
        self._was_used = False

    def dismiss(self) -> None:
        """Hide it permanently for this cluster, like the reminder that it has replaced."""
        self._is_dismissed = True
        self._store.save(_DISMISSED, value=True)
        if self._ownership.is_owner:
            self._ownership.dismiss_notice()

    def add_to(self, banners: Sequence[Banner], facts: Facts) -> Sequence[Banner]:
        """Append the banner if it is due. For an owner, it replaces the owner link's reminder."""
        if not self._is_due(facts):
            return banners
        others = [banner for banner in banners if "keep-owner-link" not in banner.buttons]
        return [*others, self._banner(facts)]

    def _is_due(self, facts: Facts) -> bool:
        document = self._document
        storage = document.storage_manager
        if self._is_dismissed or not may_expire(document.window.navigator, storage.estimate):
            return False
        # An app may make a change unprompted.
        self._was_used |= storage.has_data_to_keep and document.was_touched()
        return self._was_used and not (
            facts.status.error or facts.replacement or _is_storing(facts)
        )

    def _banner(self, facts: Facts) -> Banner:
        is_owner = facts.is_owner and self._opens_links
        buttons = {}
        if _is_on_server(facts):
            copies = _("The server keeps its copy.")
            advice = _("Keep its link to get it back.")
            if is_owner:
                advice = _("Keep your owner link to get it and your rights back.")
        else:
            copies = _("Other devices keep any copies that they have.")
            advice = _("Save it as a file, and keep its link.")
            if is_owner:
                advice = _("Save it as a file, and keep your owner link.")
            buttons["save-expiring"] = _("Save as a file")
        if is_owner:
            buttons["keep-owner-link"] = _("Owner link…")
        risk = _(
            "After a week without a visit, this browser may forget this {noun}.", noun=facts.noun
        )
        browsers = _("Safari does this, as do other browsers on iPhone and iPad.")
        return Banner(
            "expiry-notice",
            f"{risk} {advice}",
            {**buttons, "dismiss-expiry": _("Dismiss")},
            "calm",
            more=f"{browsers} {copies} {_exemption(is_owner=is_owner)}",
        )


def _exemption(*, is_owner: bool) -> str:
    if is_owner:
        return _(
            "A page on the Home Screen or in the Dock is exempt, but does not inherit this "
            "browser's data or owner rights."
        )
    return _(
        "A page on the Home Screen or in the Dock is exempt, but does not inherit this "
        "browser's data."
    )


def _is_on_server(facts: Facts) -> bool:
    return any(map(is_keeper, facts.status.voters)) and not facts.is_gone


def _is_storing(facts: Facts) -> bool:
    """Whether the server is about to get its first copy, which would change the advice."""
    is_blocked = facts.is_gone or facts.is_offline or facts.keeper_error or facts.connection_error
    return facts.is_kept and not (_is_on_server(facts) or is_blocked)
