"""What a member's page knows, and the parts of what it says."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Literal, NamedTuple

from wraft.core import RaftError, Status
from wraft.web._shell.model.link_rotation import Replacement
from wraft.web._shell.storage.storage_manager import StorageEstimate
from wraft.web._shell.ui.errors import Update


class Facts(NamedTuple):
    """What a page knows. The defaults describe a running app without any problem."""

    status: Status
    noun: str  # what the app calls its data
    has_app: bool = True  # There is data to show.
    has_bar: bool = True
    is_borrowed: bool = False  # That data is another device's.
    has_pending: bool = False  # changes of this device
    is_slow: bool = False  # One of them has waited for a noticeable time.
    refusals: Sequence[RaftError] = ()  # of the changes that the app keeps for the user to resolve
    is_outdated: bool = False  # This version of the page cannot read the newest data.
    lacks_release: bool = False
    update: Update = "checking"
    has_dismissed_mismatch: bool = False

    introducer: str = "joined"  # an `IntroducerState`
    peers: Sequence[str] = ()  # the `PeerState` of each other device, until there is data
    searched: float = 0.0  # seconds for which it has looked for others without an error
    connection_error: str = ""
    has_silent_peer: bool = False  # That error is only that a device does not answer.
    is_offline: bool = False
    has_met_others: bool = False
    may_recover: bool = False  # The majority is lost.
    should_recover: bool = False  # Waiting for it is unlikely to help.

    has_keepers: bool = False  # The site has some.
    is_kept: bool = False  # They should have the data.
    keeper_error: str = ""  # why they store no changes
    is_gone: bool = False  # They no longer have a copy.
    has_newer_copy: bool = False  # Theirs is from a later forced recovery than this device's.

    replacement: Replacement | None = None
    replaced_by: str | None = None  # a person's name
    link_error: RaftError | None = None
    awaits_keepers: bool = False  # They have yet to close the old link.
    is_owner: bool = False
    should_keep_owner_link: bool = False
    has_wrong_owner_link: bool = False
    is_demoted: bool = False  # It was an owner under an earlier link, and the user does not know.
    is_changing_kind: bool = False
    has_left_behind: bool = False  # pending changes under another link
    has_old_version: bool = False  # of that link's journal, on which those changes may build
    offers_new_link: bool = False
    has_newer_link: bool = False  # This browser has opened a link that claims to replace this one.
    old_link_lacks_release: bool = False  # This page cannot read another link's journal.

    estimate: StorageEstimate = StorageEstimate()
    local_space: int | None = None  # free code units of local storage, if the journal is there


class Banner(NamedTuple):
    """A line above the status bar."""

    name: str  # its `data-testid`
    text: str  # at most 25 words
    buttons: Mapping[str, str] = {}  # labels by action, which is also their `data-testid`
    kind: Literal["warning", "halted", "calm", "transient"] = "warning"
    error: str = ""  # what `JoinedRoom.error` says instead
    links_to_check: bool = False
    more: str = ""  # behind "More"


class Opening(NamedTuple):
    """What the page says until there is data to show."""

    message: str
    may_last: bool = False  # this step may take a long time
    needs_sender: bool = False  # nobody who is connected has the data
    has_new_link: bool = False
    request: str = ""  # what to ask of the sender
    links_to_check: bool = False
