"""The status bar's text: where the data is saved, what is wrong, and what the user can do.

A message claims only what this device knows. It counts connections but never copies, because a
change can be saved before it reaches every connected device, and the bar is not redrawn for each
change. To fit on a phone, a text has at most 28 characters.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import chain
from typing import TYPE_CHECKING, Final

from wraft.core import STABLE, is_keeper
from wraft.core.errors import Removed
from wraft.core.unstable import Level
from wraft.web._i18n import N_, _, ngettext
from wraft.web.app import Saving

if TYPE_CHECKING:
    from wraft.core import Status


# Translators: Like all texts of the status bar, this should have at most 28 characters.
_WAIT: Final = N_("Changes wait here.")

_SPARE: Final = {
    1: N_("Any one can be closed."),
    2: N_("Any two can be closed."),
    3: N_("Any three can be closed."),
    4: N_("Any four can be closed."),
}


class _Constant(Saving):
    """A message that is made before the language is known, and translated when it is read."""

    __slots__ = ()

    @property
    def message(self) -> str:
        return _(super().message)

    @property
    def advice(self) -> str:
        return super().advice and _(super().advice)

    def __iter__(self) -> Iterator[str]:
        """JavaScript views get the fields through `_asdict`, which iterates."""
        return iter((self.level, self.message, self.advice))


CONNECTING: Final[Saving] = _Constant(Level.FRAGILE, N_("Connecting…"))
CHANGING_KIND: Final[Saving] = _Constant(
    Level.FRAGILE, N_("Changing where it is saved…"), N_("Keep this page open.")
)


class _Saved(Saving):
    """A message that says that the changes are saved. All others are warnings."""

    __slots__ = ()


class _Reach:
    """Whom this device reaches."""

    def __init__(self, status: Status) -> None:
        here = {status.node_id, *status.connected} - set(status.peers.other_clusters)
        electorates = [set(status.voters)]
        if status.configuration.outgoing:
            electorates.append(set(status.configuration.outgoing))
        voters = {*status.voters, *status.configuration.outgoing}
        priorities = status.peers.voter_priorities
        servers = {
            voter for voter in voters if is_keeper(voter) or priorities.get(voter, 0) >= STABLE
        }
        behind = {*status.peers.lagging_members, *status.recovery.recovering_members}
        self.members = {*voters, *status.learners}
        self.majority = max(len(electorate) // 2 + 1 for electorate in electorates)
        self.missing = max(
            len(electorate) // 2 + 1 - len(electorate & here) for electorate in electorates
        )
        """How many more voters this device would have to reach for a majority."""
        self.is_alone = all(map(is_keeper, status.connected))
        """No other device is connected. A keeper may be."""
        self.on_servers = bool(voters) and voters == servers
        """All voters are processes or keepers."""
        self.lacks_servers = any(
            electorate <= servers and 2 * len(electorate & here) <= len(electorate)
            for electorate in electorates
            if electorate
        )
        """The old or the new voters are such servers, and no majority of them is connected."""
        self.voters = len(voters & here - behind)
        """The connected voters that keep up, with this device if it is one."""
        self.devices = sum(not is_keeper(member) for member in self.members & here)
        """The connected members that are not keepers, with this one."""


def describe_saving(
    status: Status,
    *,
    is_borrowed: bool = False,
    is_refused: bool = False,
    is_slow: bool = False,
    is_closed: bool = False,
    unsaved: int = 0,
) -> Saving:
    """Return the first message that applies. `screen.decide` derives the flags from its facts.

    :param unsaved: how many refused changes the app still keeps
    """
    reach = _Reach(status)
    messages = chain(
        _halted(status, is_closed=is_closed, is_borrowed=is_borrowed, is_refused=is_refused),
        _waiting(status, reach),
        _impaired(status, reach, is_slow=is_slow),
        _saved(status, reach),
    )
    saving = next(messages)
    if unsaved and not is_warning(saving):
        # Translators: This follows a text such as "Saved on a server."
        advice = ngettext("Except for {n} change.", "Except for {n} changes.", unsaved)
        return _Saved(Level.FRAGILE, saving.message, advice)
    return saving


def is_warning(saving: Saving) -> bool:
    """Whether the user must see this even in an app without the bar."""
    return not isinstance(saving, _Saved)


def _halted(
    status: Status, *, is_closed: bool, is_borrowed: bool, is_refused: bool
) -> Iterator[Saving]:
    if is_closed:
        yield Saving(Level.HALTED, _("This link was replaced."), _("It gets no more changes."))
    if status.recovery.removed_by_recovery:
        yield Saving(
            Level.HALTED, _("Restored on another device."), _("This copy gets no changes.")
        )
    if status.stopped_by(Removed):
        yield Saving(Level.HALTED, _("This device was removed."), _("It gets no more changes."))
    if status.error is not None:
        yield Saving(Level.HALTED, _("This device has stopped."), _("It saves no more changes."))
    if status.comparison.replay_differs:
        yield Saving(Level.HALTED, _("What you see may be wrong."), _(_WAIT))
    if status.state.error is not None:
        yield Saving(Level.HALTED, _("This page is out of date."), _(_WAIT))
    if is_borrowed:
        yield Saving(Level.FRAGILE, _("Possibly not the newest."), _(_WAIT))
    if is_refused:
        yield Saving(Level.HALTED, _(_WAIT), _("The server does not save."))


def _waiting(status: Status, reach: _Reach) -> Iterator[Saving]:
    if reach.missing > 0 and status.leader not in status.connected:
        if reach.lacks_servers and reach.majority == 1:
            yield Saving(Level.HALTED, _(_WAIT), _("The server is not connected."))
        if reach.lacks_servers:
            yield Saving(Level.HALTED, _(_WAIT), _("Too few servers answer."))
        if reach.is_alone:  # This is common with a list of few people, so it is no alarm.
            yield Saving(Level.FRAGILE, _(_WAIT), _("Nobody else is connected."))
        if reach.missing == 1:
            yield Saving(Level.HALTED, _(_WAIT), _("A device must come back."))
        advice = ngettext(
            "{n} device must come back.", "{n} devices must come back.", reach.missing
        )
        yield Saving(Level.HALTED, _(_WAIT), advice)
    if status.leader is None:
        if status.recovery.recovering_members:
            yield Saving(Level.HALTED, _("Changes may be missing."), _("Open the other devices."))
        if status.voters and set(status.voters) <= set(status.state.outdated_members):
            yield Saving(Level.HALTED, _(_WAIT), _("The others need an update."))
        yield CONNECTING


def _impaired(status: Status, reach: _Reach, *, is_slow: bool) -> Iterator[Saving]:
    if status.node_id in status.comparison.corrupt_members:
        yield Saving(Level.HALTED, _("This device has other data."), _("Keep this page open."))
    if status.comparison.awaits_leader:
        yield Saving(Level.FRAGILE, _("Checking the newest changes…"))
    if status.recovering or status.node_id not in reach.members:
        yield Saving(Level.FRAGILE, _("Getting the newest changes…"))
    if is_slow:  # A frozen voter still counts as connected.
        yield Saving(Level.FRAGILE, _("Saving…"), _("Keep this page open."))
    # Until the configuration is committed, the keeper may not have received it.
    is_handed_over = reach.on_servers and status.configuration.settled
    if any(map(is_keeper, status.configuration.outgoing + status.voters)) and not is_handed_over:
        yield Saving(Level.FRAGILE, _("Saving on the server…"), _("Keep this page open."))
    if status.state.newer_commands:
        yield Saving(Level.FRAGILE, _("Some changes wait here."), _("They need an update."))
    if reach.lacks_servers:
        yield _Saved(
            Level.FRAGILE, _("Saved via another device."), _("The server is not connected.")
        )
    if reach.missing > 0:  # It reaches the majority only through its leader.
        yield _Saved(Level.FRAGILE, _("Saved via another device."))
    if reach.voters < reach.majority:
        yield Saving(Level.FRAGILE, _("Saving is slow."), _("A device is behind."))


def _saved(status: Status, reach: _Reach) -> Iterator[Saving]:
    if reach.on_servers:
        yield _Saved(Level.SAFE, _("Saved on a server."), _("You can close this page."))
    saved = ngettext("Saved. {n} device connected.", "Saved. {n} devices connected.", reach.devices)
    if (spare := status.fault_tolerance) in _SPARE:
        yield _Saved(Level.SAFE, saved, _(_SPARE[spare]))
    if spare > 0:
        yield _Saved(
            Level.SAFE, saved, ngettext("Any {n} can be closed.", "Any {n} can be closed.", spare)
        )
    if reach.voters > 1:
        if reach.devices == 2:
            yield _Saved(Level.FRAGILE, saved, _("Changes need both."))
        advice = ngettext("Changes need {n} of them.", "Changes need {n} of them.", reach.voters)
        yield _Saved(Level.FRAGILE, saved, advice)
    # There is a single voter.
    if reach.is_alone:
        yield _Saved(Level.FRAGILE, _("Saved on this device."), _("To share it, keep it open."))
    if reach.devices == 1:
        yield _Saved(Level.FRAGILE, _("Saved on this device."))
    if status.node_id in status.voters:
        yield _Saved(Level.FRAGILE, saved, _("Changes need this device."))
    yield _Saved(
        Level.FRAGILE, saved, _("Changes need the other one.") if reach.devices == 2 else ""
    )
