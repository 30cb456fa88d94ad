"""The parts of the page beside the circle."""

from typing import TYPE_CHECKING

from js import document

from visualization.drawing.circle import belongs
from visualization.lessons.lesson import Course
from visualization.page.elements import find
from visualization.simulation.network import Flight
from visualization.simulation.world import World
from visualization.source import colour, read_source
from visualization.story.words import Happening, describe, name
from wraft.core.types import NodeId, Role
from wraft.testing.scripts import notation
from wraft.web.elements import listen, make

if TYPE_CHECKING:
    from wraft.web.elements import JsElement, JsEvent

_LINES = 30
_FREE = (
    "Select a member in the circle, then stop it, cut it off or write to it. Tap a message to read "
    "it, or to drop it. This page's URL records the whole history, so anybody who opens it "
    "sees the same events."
)


class Story:
    """The event descriptions: the newest below the circle, the others in a list."""

    def __init__(self) -> None:
        self._list = find("story")
        self._told: list[tuple[int, Happening]] = []

    def add(self, count: int, happening: Happening) -> None:
        """Add the description of event number `count`."""
        if self._told:
            self._list.prepend(make("li", "", *_description(self._told[-1][1])))
        self._told.append((count, happening))
        if len(self._told) > _LINES:
            self._told.pop(0)
            self._list.lastElementChild.remove()
        find("now").replaceChildren(*_description(happening))

    def rewind(self, count: int) -> None:
        """Remove the descriptions of later events."""
        while self._told and self._told[-1][0] > count:
            self._told.pop()
            if self._told:
                self._list.firstElementChild.remove()
        find("now").replaceChildren(*(_description(self._told[-1][1]) if self._told else ()))

    def clear(self) -> None:
        """Remove everything."""
        self.rewind(-1)


def _description(happening: Happening) -> "list[JsElement | str]":
    """Render a description, with a button that shows the code behind the event."""
    if not happening.source:
        return [happening.text]
    button = make("button", "", "code", type="button", title=happening.source)
    button.dataset.source = happening.source
    return [f"{happening.text} ", button]


def show_code(source: str) -> None:
    """Show the source of a function: "module:name"."""
    module, _, path = source.partition(":")
    find("code-title").textContent = path
    find("code-place").textContent = f"{module}, as it runs in this page"
    find("code-text").innerHTML = colour(read_source(source))
    find("code").showModal()


def listen_for_code() -> None:
    """Show the code when a button with a `data-source` is pressed."""

    def on_click(event: "JsEvent") -> None:
        button = event.target.closest("[data-source]")
        if button:
            show_code(button.dataset.source)

    for part in ("now", "story", "lesson"):
        listen(find(part), "click", on_click)


def show_message(flight: Flight) -> None:
    """Show what a message says."""
    find("message-title").textContent = f"{name(flight.sender)} to {name(flight.receiver)}"
    find("message-text").textContent = f"\u201c{describe(flight.message)}\u201d"
    find("message-raw").textContent = notation.message(flight.message)
    find("lose").hidden = flight.lost_at is not None
    find("message").showModal()


def draw_member(world: World, member: NodeId) -> None:
    """Show the state of the selected member, and what can be done to it."""
    raft, network = world.raft(member), world.network
    find("member-title").textContent = name(member)
    if raft is None:
        state = "Stopped. Its storage keeps its term, its vote and its log."
    elif not belongs(world, member):
        state = "Running, but not part of a cluster yet."
    else:
        vote = name(raft.voted_for) if raft.voted_for else "nobody"
        leader = name(raft.leader) if raft.leader else "nobody"
        role = raft.role.replace("_", "-")
        state = f"A {role} in term {raft.term}. Voted for {vote}, follows {leader}. "
        state += f"Committed: up to entry {raft.commit_index}."
    find("member-state").textContent = state
    labels = {
        "stop": "Start" if raft is None else "Stop",
        "cut": "Connect" if member in network.isolated else "Cut off",
        "slow": "Speed up" if member in network.slow else "Slow down",
    }
    for button in find("member-actions").children:
        action = button.dataset.action
        button.textContent = labels.get(action, button.textContent)
        needs_raft = action in ("timeout", "write")
        leads = raft is not None and raft.role is Role.LEADER and action == "timeout"
        button.disabled = (needs_raft and raft is None) or leads
    split = bool(network.group or network.isolated)
    find("split").textContent = "Connect all" if split else "Cut the network in two"


def draw_lesson(course: Course | None, *, playing: bool) -> None:
    """Show where the lesson is; without one, what a person can try."""
    for button in document.querySelectorAll("nav [data-lesson]"):
        if button.dataset.lesson == ("" if course is None else course.lesson.name):
            if not button.getAttribute("aria-current"):
                button.setAttribute("aria-current", "true")
                button.parentElement.scrollLeft = button.offsetLeft - 60
        else:
            button.removeAttribute("aria-current")
    resume, code = find("resume"), find("lesson-code")
    resume.hidden = course is None
    code.hidden = course is None or not course.moment.source
    if course is None:
        _write("lesson-title", "Try it yourself")
        _write("lesson-text", _FREE)
        _write("lesson-place", "")
        return
    place, count = course.place
    _write("lesson-title", course.lesson.title)
    _write("lesson-text", course.text)
    _write("lesson-place", f"{place} of {count}")
    code.dataset.source = course.moment.source
    # The button stays while the lesson plays, because removing it would lose the keyboard focus.
    on = "Next lesson" if course.finished else "Continue"
    resume.textContent = "Playing …" if playing else on


def _write(element_id: str, text: str) -> None:
    """Set a text only if it has changed, or screen readers would announce it again."""
    element = find(element_id)
    if element.textContent != text:
        element.textContent = text
