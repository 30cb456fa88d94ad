"""The filters. The route of a window names its filter."""

from __future__ import annotations

from enum import Enum


class Filter(Enum):
    """A filter with its route (after the cluster key) and its label."""

    ALL = ("/", "All")
    ACTIVE = ("/active", "Active")
    COMPLETED = ("/completed", "Completed")

    def __init__(self, route: str, label: str) -> None:
        self.route = route
        self.label = label

    @classmethod
    def of(cls, route: str) -> Filter:
        """The filter of `route`; `ALL` if no filter has this route."""
        return next((chosen for chosen in cls if chosen.route == route), cls.ALL)

    def admits(self, *, completed: bool) -> bool:
        """Whether the filter shows completed, or active, items."""
        return self is Filter.ALL or completed == (self is Filter.COMPLETED)
