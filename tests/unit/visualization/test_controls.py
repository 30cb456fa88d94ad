"""Whatever a person presses, the page keeps working and its address names the scene."""

from collections.abc import Iterator
from random import Random

import pytest

from visualization import player
from visualization.address import read_address, write_address
from visualization.controls import Controls
from visualization.drawing.panels import layout
from visualization.lessons.catalogue import LESSONS
from visualization.simulation.actions import TICK
from visualization.simulation.world import MEMBERS, view
from wraft.web.html import Element, Node, nodes

FRAME = 0.1
"""Real seconds."""
MAX_FRAMES = 100
"""At full speed, a lesson reaches its next step within this many."""


def elements(node: Node) -> Iterator[Element]:
    if isinstance(node, Element):
        yield node
        yield from elements(node.children)
    elif isinstance(node, list):
        for child in node:
            yield from elements(child)


def text_of(node: Node) -> str:
    if isinstance(node, Element):
        return text_of(node.children)
    return "".join(map(text_of, node)) if isinstance(node, list) else node or ""


class Window:
    """The page without a browser: what it draws, its handlers and its URL."""

    def __init__(self, url: str) -> None:
        self.url = url
        self.controls = Controls(
            read_address(url),
            lambda address: setattr(self, "url", write_address(address)),
            autoplay=True,
        )
        self.controls.speed = 100

    def draw(self) -> list[Element]:
        return list(elements(nodes([layout(self.controls)()])))

    def text(self, element_id: str) -> str:
        return "".join(text_of(e) for e in self.draw() if e.attributes.get("id") == element_id)

    def clickable(self) -> list[Element]:
        return [e for e in self.draw() if "click" in e.handlers and "disabled" not in e.attributes]

    def press(self, *labels: str) -> None:
        for label in labels:
            next(e for e in self.clickable() if text_of(e).startswith(label)).handlers["click"]()

    def play(self, frames: int = MAX_FRAMES, seconds: float | None = FRAME) -> None:
        for _ in range(frames):
            if self.controls.playing:
                self.controls.advance(seconds)

    def members(self) -> object:
        return {name: view(raft) for name, raft in self.controls.world.running().items()}

    def scene(self) -> object:
        network = self.controls.world.network
        connections = network.flights, network.isolated, network.group, network.slow
        return self.members(), connections, self.text("logs"), self.text("lesson")


@pytest.mark.parametrize("lesson", LESSONS)
def test_an_address_opens_the_same_step(lesson: str) -> None:
    window = Window(f"#lesson={lesson}")
    number = 1
    while window.text("resume") == "Continue":
        window.press("Continue")
        window.play()
        number += 1
        assert window.url == f"#lesson={lesson}&step={number}"
        assert Window(window.url).scene() == window.scene()
    assert window.text("lesson-place") == f"{number} of {number}"


def test_an_address_opens_a_free_scene_paused_and_with_its_past() -> None:
    window = Window("#seed=4")
    window.play()
    window.press("S5", "Stop", "Pause")
    copy = Window(window.url)
    assert not copy.controls.playing
    assert copy.scene() == window.scene()
    assert copy.text("now").startswith("S5 stops")
    copy.press("Back")
    assert copy.controls.world.leader() == "5"


def test_the_address_follows_a_playing_history_but_not_its_heartbeats() -> None:
    window = Window("#seed=4")
    window.play()
    url = window.url
    assert Window(url).members() == window.members()
    window.play()
    assert window.url == url


def test_an_address_without_a_position_opens_at_its_last_action() -> None:
    window = Window("#seed=4&do=40000write5.400000stop5")
    assert window.controls.world.now == 400_000 * TICK
    assert window.text("now").startswith("S5 stops")


@pytest.mark.parametrize(
    "url",
    [
        "#lesson=write&step=0",
        "#lesson=write&step=99",
        "#lesson=write&step=-1&at=x&event=3",
        "#lesson=write&at=0&event=0",
        "#lesson=write&do=0stop1.0stop2.0stop3.0stop4.0stop5",
        "#seed=4&do=1lose-.2lose1-2.3split.4members9.5write.6timeout77",
        f"#seed={'9' * 5000}",
        f"#seed=4&do=1lose{'9' * 5000}&at={'9' * 400}&event=1",
    ],
    ids=lambda url: url[:50],
)
def test_a_damaged_address_opens_a_working_page(url: str) -> None:
    window = Window(url)
    window.press("Step", "Back", "Play")
    window.play(3)
    assert window.text("lesson")


def test_an_endless_address_says_where_it_stops(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(player, "MAX_REPLAY", 100)
    window = Window("#seed=4&do=999999999999stop1")
    assert window.controls.player.history.count == 100
    assert "too long to open in full" in window.text("now")


@pytest.mark.parametrize("label", ["Write here", "Stop", "Cut off", "Connect all"])
def test_one_can_return_to_a_lesson_after_interfering(label: str) -> None:
    window = Window("#lesson=stale-leader&step=2")
    window.press("Continue", label)
    window.play()
    assert window.text("lesson-text").startswith("You have changed the scene")
    window.press("Return to the lesson")
    assert window.scene() == Window("#lesson=stale-leader&step=2").scene()


def test_the_last_step_keeps_its_task_and_offers_the_next_lesson() -> None:
    window = Window("#lesson=write&step=4")
    window.press("Play")
    assert window.text("resume") == "Next lesson"
    window.press("Stop")
    assert window.text("lesson-text").endswith("Then stop a third one.")
    window.press("Next lesson")
    assert window.url == "#lesson=split-vote"


@pytest.mark.parametrize("step, label", [(7, "Back"), (6, "Step")])
def test_a_paused_scene_between_two_steps_shows_the_text_of_neither(step: int, label: str) -> None:
    window = Window(f"#lesson=old-term&step={step}")
    window.press(label)
    assert window.text("lesson-text").startswith("The scene is between steps 6 and 7.")
    window.press("Continue")
    window.play()
    assert window.scene() == Window("#lesson=old-term&step=7").scene()


def test_back_returns_through_every_step_of_a_lesson() -> None:
    window = Window("#lesson=old-term&step=8")
    steps = []
    while window.url != "#lesson=old-term":
        window.press("Back")
        if window.controls.player.waiting:
            steps.append(window.text("lesson-place")[0])
    assert "".join(steps) == "7654321"


@pytest.mark.parametrize("url", ["#seed=4", *(f"#lesson={lesson}" for lesson in LESSONS)])
def test_a_cluster_that_was_stopped_completely_can_start_again(url: str) -> None:
    window = Window(url)
    for member in MEMBERS:
        window.press(f"S{member}", "Stop")
    window.press(*["Step"] * 12)
    assert window.text("now").startswith("All members are stopped")
    for member in MEMBERS:
        window.press(f"S{member}", "Start")
        assert window.text("now").startswith(f"S{member} ")
    window.press("Play")
    window.play()
    assert window.controls.world.leader() is not None


def test_reduced_motion_does_not_wait_forever_for_a_major_event() -> None:
    window = Window("#seed=4")
    window.play(10, seconds=None)
    assert window.controls.playing
    assert window.controls.world.leader() == "5"


def press_something(window: Window, rng: Random) -> None:
    """Use a control, or let some frames pass."""
    choice = rng.random()
    if choice < 0.03:
        for member in window.controls.world.running():
            window.press(f"S{member}", "Stop")
    elif choice < 0.25:
        window.play(rng.randrange(20), FRAME * rng.random())
    elif choice < 0.3:
        window.play(2, seconds=None)
    elif choice < 0.6:
        controls = window.controls
        rng.choice([controls.step, controls.back, controls.toggle])()  # the keys
    else:
        # A new history has a random seed, which would make a failure unrepeatable.
        others = {"New history", "Try it yourself", "Next lesson"}
        others |= {lesson.title for lesson in LESSONS.values()}
        buttons = [button for button in window.clickable() if text_of(button) not in others]
        rng.choice(buttons).handlers["click"]()


@pytest.mark.parametrize("seed", range(7))
def test_random_controls_keep_the_page_working(seed: int) -> None:
    rng = Random(seed)
    lesson = [*LESSONS, ""][seed % (len(LESSONS) + 1)]
    window = Window(f"#lesson={lesson}&step={rng.randint(1, 6)}" if lesson else f"#seed={seed}")
    for _ in range(40):
        press_something(window, rng)
        if window.text("resume") == "Playing …" and rng.random() < 0.5:
            window.play()
            assert window.text("resume") != "Playing …"
        if rng.random() < 0.25:
            copy = Window(window.url)
            assert copy.members() == window.members()
            assert window.controls.playing or copy.scene() == window.scene()
