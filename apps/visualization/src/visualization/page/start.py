"""The page: its buttons, keyboard shortcuts and animation loop."""

from functools import partial
from random import Random
from typing import TYPE_CHECKING, Any

from js import document, matchMedia, requestAnimationFrame, window
from pyodide.ffi import create_proxy

from visualization.address import Address, read_address, write_address
from visualization.drawing.logs import logs
from visualization.lessons.catalogue import LESSONS
from visualization.page import panels
from visualization.page.elements import find
from visualization.page.stage import Stage
from visualization.player import Player, Told
from visualization.simulation.actions import Action
from visualization.simulation.world import MEMBERS
from wraft.core.types import NodeId
from wraft.web.elements import listen

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from wraft.web.elements import JsEvent

_LONGEST_FRAME = 0.1
"""Seconds. After a longer pause, as in a hidden window, the history resumes where it was."""
_STILL = 1.5
"""Seconds between frames for users who prefer reduced motion."""


class Page:
    """Shows a `Player`."""

    def __init__(self) -> None:
        self._player = Player(read_address(window.location.hash))
        self._stage = Stage(self._select, self._show_message)
        self._story = panels.Story()
        self._selected: NodeId = MEMBERS[0]
        self._message = 0
        """The number of the message that is shown."""
        self._playing = False
        self._requested = False
        """Whether the browser will call `_frame`."""
        self._last = 0.0
        """The time of the last frame, in seconds."""
        self._logs = ""
        self._still = matchMedia("(prefers-reduced-motion: reduce)")
        self._on_frame = create_proxy(self._frame)
        self._listen()
        self._open(self._player.address)

    def _listen(self) -> None:
        for element_id, handler in {
            "play": self._toggle,
            "step": self._step,
            "back": self._back,
            "resume": self._resume,
            "split": self._split,
            "new": lambda: self._open(_new_history()),
            "lose": self._lose,
        }.items():
            listen(find(element_id), "click", partial(_call, handler))
            find(element_id).disabled = False
        for button in find("member-actions").children:
            handler = partial(self._act_on_member, button.dataset.action)
            listen(button, "click", partial(_call, handler))
        listen(document.querySelector("nav"), "click", self._on_lesson)
        listen(document, "keydown", self._on_key)
        listen(window, "hashchange", lambda _: self._open(read_address(window.location.hash)))
        panels.listen_for_code()

    # --- what to show ---------------------------------------------------------------------------

    def _on_lesson(self, event: "JsEvent") -> None:
        button = event.target.closest("[data-lesson]")
        if button:
            lesson = button.dataset.lesson
            self._open(Address(lesson) if lesson else _new_history())

    def _open(self, address: Address) -> None:
        self._player = Player(address)
        self._story.clear()
        self._play(playing=not address.lesson and not self._still.matches)
        self._draw()
        if address.lesson or window.location.hash:
            self._write_address()

    def _write_address(self) -> None:
        window.history.replaceState(None, "", write_address(self._player.address))

    # --- time -----------------------------------------------------------------------------------

    def _play(self, *, playing: bool) -> None:
        if playing and not self._playing:
            self._last = 0.0
            self._request_frame()
        self._playing = playing
        # A screen reader could not keep up with a history that plays.
        find("now").setAttribute("aria-live", "off" if playing else "polite")
        find("play").classList.toggle("playing", playing)
        find("play").querySelector("span").textContent = "Pause" if playing else "Play"

    def _toggle(self) -> None:
        playing = not self._playing
        if playing:
            self._tell(one for one in self._player.resume() if one[1].major)
        self._play(playing=playing)
        self._draw()

    def _request_frame(self) -> None:
        if not self._requested:
            self._requested = True
            requestAnimationFrame(self._on_frame)

    def _frame(self, timestamp: float) -> None:
        self._requested = False
        if not self._playing:
            return
        now = timestamp / 1000
        told: list[Told] = []
        if self._still.matches:
            if now - self._last > _STILL:
                self._last = now
                told = self._player.step(major=True)
        else:
            passed = min(now - self._last, _LONGEST_FRAME) if self._last else 0.0
            self._last = now
            speed = 10 ** (-2.6 + float(find("speed").value) / 50)
            told = list(self._player.run(self._player.world.now + passed * speed))
        self._tell(one for one in told if one[1].major)
        if self._player.waiting:
            self._play(playing=False)
        else:
            self._request_frame()
        if told or self._player.waiting:
            self._draw()
        else:
            self._stage.move(self._player.world)

    def _step(self) -> None:
        self._play(playing=False)
        self._tell(self._player.step())
        self._draw()

    def _back(self) -> None:
        self._play(playing=False)
        self._story.rewind(self._player.back())
        self._draw()

    def _resume(self) -> None:
        course = self._player.course
        if course is not None and course.finished and not self._playing:
            names = [*LESSONS, ""]
            following = names[names.index(course.lesson.name) + 1]
            self._open(Address(following) if following else _new_history())
        else:
            self._toggle()

    # --- actions --------------------------------------------------------------------------------

    def _act(self, action: Action) -> None:
        self._tell(self._player.act(action))
        self._write_address()
        self._draw()

    def _act_on_member(self, kind: Any) -> None:
        world, member = self._player.world, self._selected
        opposite = {
            "stop": ("start", world.raft(member) is None),
            "cut": ("join", member in world.network.isolated),
            "slow": ("fast", member in world.network.slow),
        }
        other, is_done = opposite.get(kind, (kind, False))
        self._act(Action(other if is_done else kind, member))

    def _split(self) -> None:
        network = self._player.world.network
        if network.group or network.isolated:
            self._act(Action("heal"))
        else:
            self._act(Action("split", self._player.sides()))

    def _select(self, member: NodeId) -> None:
        self._selected = member
        self._draw()

    def _show_message(self, number: int) -> None:
        self._play(playing=False)
        for flight in self._player.world.network.flights:
            if flight.number == number:
                self._message = number
                panels.show_message(flight)

    def _lose(self) -> None:
        find("message").close()
        self._act(Action("lose", str(self._message)))

    def _on_key(self, event: "JsEvent") -> None:
        if document.querySelector("dialog[open]") or event.target.closest("input"):
            return
        if event.key == " " and not event.target.closest("button, [role=button]"):
            event.preventDefault()
            self._toggle()
        elif event.key == "ArrowRight":
            self._step()
        elif event.key == "ArrowLeft":
            self._back()

    # --- drawing --------------------------------------------------------------------------------

    def _tell(self, told: "Iterable[Told]") -> None:
        for count, happening in told:
            self._story.add(count, happening)

    def _draw(self) -> None:
        world = self._player.world
        self._stage.draw(world, self._selected)
        self._stage.move(world)
        drawn = logs(world)
        if drawn != self._logs:
            self._logs = find("logs").innerHTML = drawn
        panels.draw_member(world, self._selected)
        panels.draw_lesson(self._player.course, playing=self._playing)


def _call(handler: "Callable[[], None]", _: "JsEvent") -> None:
    handler()


def _new_history() -> Address:
    return Address("", Random().randrange(1, 10_000))


def start() -> None:
    """Start the page."""
    Page()
    document.documentElement.dataset.ready = ""
