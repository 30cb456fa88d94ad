"""Calls the application's observers after a step in which something relevant has changed."""

import logging
from collections.abc import Callable
from inspect import iscoroutinefunction
from typing import Any, Generic, ParamSpec

from wraft.core._checks import check_type
from wraft.core._consensus.extensions.lagging import lagging_members
from wraft.core._consensus.extensions.releases import outdated_members
from wraft.core._driver.driver import Driver
from wraft.core._driver.view import MemberView, view_of
from wraft.core._state_machine import Observers
from wraft.core._types import Index, NodeId
from wraft.core.errors import InvalidConfig
from wraft.core.events import Changes, Event
from wraft.core.status import Status, status_of_member

Arguments = ParamSpec("Arguments")

_log = logging.getLogger("wraft.core")


class Notifications:
    """A member's observers, which may be added before it starts.

    Each `observe_` method returns a function that removes the observer. Exceptions raised by an
    observer are logged.
    """

    def __init__(self, observers: Observers) -> None:
        self.is_active = False
        """Whether to call `notify` after each run of the pump."""
        self._observers = observers
        self._applied: Callbacks[[Any, Any]] = Callbacks()
        self._steps: Callbacks[[]] = Callbacks()
        self._has_step_observers = False
        """Cheaper than `bool(self._steps)`, in each step."""
        self._state: Callbacks[[]] = Callbacks()
        self._status: Callbacks[[Status]] = Callbacks()
        self._events: Callbacks[[Event]] = Callbacks()
        self._messages: Callbacks[[NodeId, bytes]] = Callbacks()
        self.on_datagram = self._messages.call
        self._changes: Changes | None = None
        self._applied_index: Index = 0
        self._repairs = 0
        self._last_status: object = None
        self._dropped: int | None = None
        """The number of dropped messages at the last check. None forces a check."""

    def start(self, driver: Driver) -> None:
        """Attach to a starting member. Events describe changes from this point on."""
        self._changes = Changes(driver)

    def observe_applied(self, callback: Callable[[Any, Any], None]) -> Callable[[], None]:
        self._observers.on_applied = self._applied.call
        return self._applied.add(callback)

    def observe_state(self, callback: Callable[[], None]) -> Callable[[], None]:
        self.is_active = True
        return self._state.add(callback)

    def observe_status(self, callback: Callable[[Status], None]) -> Callable[[], None]:
        """Call `callback` when an important part of the status has changed."""
        self.is_active = True
        self._dropped = None
        return self._status.add(callback)

    def observe_events(self, callback: Callable[[Event], None]) -> Callable[[], None]:
        self.is_active = True
        self._dropped = None
        if not self._events and self._changes is not None:
            self._changes = Changes(self._changes.driver)
        return self._events.add(callback)

    def observe_steps(self, callback: Callable[[], None]) -> Callable[[], None]:
        """Call `callback` after each run of the pump, whether or not anything has changed."""
        self.is_active = True
        remove = self._steps.add(callback)

        def unsubscribe() -> None:
            remove()
            self._has_step_observers = bool(self._steps)
            self.is_active = any((self._steps, self._state, self._status, self._events))

        self._has_step_observers = True
        return unsubscribe

    def observe_messages(self, callback: Callable[[NodeId, bytes], None]) -> Callable[[], None]:
        """Call `callback` with the sender and data of each datagram."""
        return self._messages.add(callback)

    def on_state_replaced(self) -> None:
        """Tell the observers of the state that it has changed without a command."""
        self._state.call()

    def notify(self, driver: Driver) -> None:
        if self._has_step_observers:
            self._steps.call()
        if self._applied_index != driver.raft.applied_index:
            self._applied_index = driver.raft.applied_index
            self._state.call()
        if not driver.is_routine or driver.peers.dropped.count != self._dropped:
            self._notify_changes(driver)

    def _notify_changes(self, driver: Driver) -> None:
        self._dropped = driver.peers.dropped.count
        if self._repairs != driver.parts.findings.repairs:
            self._repairs = driver.parts.findings.repairs
            self._state.call()
        if self._events and self._changes is not None:
            for event in self._changes.poll():
                self._events.call(event)
        if self._status:
            self._notify_status(view_of(driver))

    def _notify_status(self, view: MemberView) -> None:
        raft = view.raft
        status = (
            raft.role,
            raft.leader,
            raft.term,
            raft.configuration_index,
            view.committed.metadata,
            raft.connected,
            view.error,
            tuple(view.incompatible),
            tuple(view.other_clusters),
            view.state_error,
            view.unstorable,
            view.quota.alarm,
            view.comparison.corrupt_members,
            view.comparison.awaits_leader,
            view.comparison.has_other_runtime,
            outdated_members(raft),
            lagging_members(raft),
            (raft.amnesia.recovering, len(raft.amnesia.recovering_members)),
        )
        if status != self._last_status:
            self._last_status = status
            self._status.call(status_of_member(view))


class Callbacks(Generic[Arguments]):
    """A list of callbacks, which is falsy when empty. Their exceptions are logged."""

    def __init__(self) -> None:
        self._callbacks: list[Callable[Arguments, None]] = []

    def __bool__(self) -> bool:
        return bool(self._callbacks)

    def add(self, callback: Callable[Arguments, None]) -> Callable[[], None]:
        """Add a callback, and return a function that removes it.

        :raises InvalidConfig: `callback` is not a plain function
        """
        check_type("callback", callback, Callable, "a function")
        if iscoroutinefunction(callback):
            raise InvalidConfig("callback is async, but must be a plain function")
        self._callbacks.append(callback)

        def remove() -> None:
            if callback in self._callbacks:
                self._callbacks.remove(callback)

        return remove

    def call(self, *args: Arguments.args, **kwargs: Arguments.kwargs) -> None:
        """Call every callback. Those added during this call are not included."""
        for callback in tuple(self._callbacks):
            try:
                callback(*args, **kwargs)
            except Exception:  # noqa: BLE001 - the user's code
                _log.exception("an observer failed")
