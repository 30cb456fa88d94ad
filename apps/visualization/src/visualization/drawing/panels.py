"""The page around the circle."""

from collections.abc import Callable
from functools import partial
from typing import Any

from visualization.controls import Controls
from visualization.drawing.circle import SYMBOLS, belongs, circle
from visualization.drawing.logs import logs
from visualization.lessons.catalogue import LESSONS
from visualization.simulation import notation
from visualization.simulation.actions import Action, Kind
from visualization.source import highlight, read_source
from visualization.story.words import KINDS, describe, name
from wraft.core import Role
from wraft.web import html as h

_FREE = (
    "Select a member in the circle, then stop it, cut it off or write to it. Tap a message to read "
    "it, or to drop it. This page's URL records the whole history, so anybody who opens it "
    "sees the same scene, and can go back through it."
)
_INTERRUPTED = (
    "You have changed the scene, so the lesson no longer describes it. Use Play or Step to see "
    "what follows."
)
_BETWEEN_STEPS = (
    "The scene is between steps {0} and {1}. Continue to reach step {1}, or go back to step {0}."
)
_ALL_STOPPED = "All members are stopped. To continue, select one and start it."
_LOGS = (
    "Colours are terms. Filled entries are committed, as far as the member knows. M: who the "
    "members are. A dot: the empty entry of a new leader."
)
_ICONS = {
    "Back": "M4-6v12l-8-6zM-6-6h2v12h-2z",
    "Play": "M-4-6.5v13l10-6.5z",
    "Pause": "M-5-6h3.5v12h-3.5zM1.5-6h3.5v12h-3.5z",
    "Step": "M-4-6v12l8-6zM4-6h2v12h-2z",
}

button = partial(h.button, type="button")


def layout(controls: Controls) -> Callable[[], h.Child]:
    """Render the panels, and return a view that redraws only the circle between them."""
    events = reversed(controls.player.story)
    story = [_event(controls, event.text, event.source) for _, event in events]
    if not controls.world.running():
        story.insert(0, _ALL_STOPPED)
    # A screen reader could not keep up with a history that plays.
    now = h.p(story[:1], id="now", aria_live="off" if controls.playing else "polite")
    below = h.div(now, _playback(controls), _legend(), key="below")
    panels = (
        _lesson(controls),
        _panel("logs-part", "Logs", logs(controls.world), h.p(_LOGS, class_="hint")),
        _member(controls),
        _panel("story-part", "What happened", h.ol(map(h.li, story[1:]), id="story")),
        _code(controls, controls.source),
        _message(controls),
    )
    course = controls.player.course
    lessons = _lessons(controls, course.lesson.name if course else "")
    stage = partial(h.section, id="stage", aria_label="The cluster")
    return lambda: (lessons, h.main(stage(circle(controls), below), panels))


def _panel(key: str, title: str, *children: h.Child, **attributes: object) -> h.Element:
    return h.section(h.h2(title), *children, id=key, key=key, aria_label=title, **attributes)


@h.memo
def _lessons(controls: Controls, current: str) -> h.Element:
    def reveal(node: Any) -> None:
        node.closest("nav").scrollLeft = node.offsetLeft - 70

    def tab(lesson: str) -> h.Element:
        title = LESSONS[lesson].title if lesson else "Try it yourself"
        return button(
            h.span(title, on_mount=reveal) if lesson == current else title,
            aria_current=lesson == current or None,
            on_click=partial(controls.choose, lesson),
        )

    return h.nav(map(tab, [*LESSONS, ""]), aria_label="Lessons", key="lessons")


def _event(controls: Controls, text: str, source: str) -> h.Child:
    return text, " ", _code_button(controls, "code", source)


def _code_button(controls: Controls, label: str, source: str) -> h.Child:
    show = partial(setattr, controls, "source", source)
    return source and button(label, title=source, on_click=show)


def _playback(controls: Controls) -> h.Element:
    def control(label: str, title: str, handler: Callable[[], None]) -> h.Element:
        icon = h.svg(h.path(d=_ICONS[label]), viewBox="-8 -8 16 16", aria_hidden=True)
        return button(icon, label, title=title, on_click=handler)

    speed = h.input(type="range", id="speed", on_input=partial(setattr, controls, "speed"))
    return h.div(
        control("Back", "Previous event (left arrow)", controls.back),
        control("Pause" if controls.playing else "Play", "Play or pause (space)", controls.toggle),
        control("Step", "Next event (right arrow)", controls.step),
        h.label("Speed", speed),
        id="playback",
        class_="bar",
    )


@h.memo
def _legend() -> h.Element:
    icon = partial(h.svg, viewBox="-12 -12 24 24", aria_hidden=True)
    items = (
        h.li(icon(SYMBOLS[kind], class_=f"symbol {kind} term-2"), text)
        for kind, text in KINDS.items()
        if kind != "other"
    )
    return h.ul(items, id="legend", key="legend", aria_label="Messages")


def _lesson(controls: Controls) -> h.Element:
    """Where the lesson is; without one, what a person can try."""
    player = controls.player
    course, step = player.course, player.lesson_step
    if course is None or step is None:
        return _panel("lesson", "Try it yourself", h.p(_FREE), aria_live="polite")
    # The button stays while the lesson plays, because removing it would lose the keyboard focus.
    if player.finished:
        label = "Next lesson"
    elif player.interrupted:
        label = "Return to the lesson"
    elif controls.playing:
        label = "Playing …"
    else:
        label = "Continue"
    bar = h.div(
        button(label, id="resume", class_="main", on_click=controls.resume),
        _code_button(controls, "Show the code", "" if player.interrupted else step.moment.source),
        h.span(f"{step.number} of {len(course.steps)}", id="lesson-place"),
        class_="bar",
    )
    has_moved_on = player.history.count > step.count and not (player.interrupted or player.finished)
    if has_moved_on and not controls.playing:
        text = _BETWEEN_STEPS.format(step.number, step.number + 1)
    else:
        text = f"{_INTERRUPTED if player.interrupted else step.text} {step.moment.task}".rstrip()
    paragraph = h.p(text, id="lesson-text", class_="past" if has_moved_on else None)
    return _panel("lesson", course.lesson.title, paragraph, bar, aria_live="polite")


def _member(controls: Controls) -> h.Element:
    """The state of the selected member, and what can be done to it and to the network."""
    world = controls.world
    member = controls.selected
    raft = world.raft(member)
    network = world.network

    def act(label: str, kind: Kind, target: str = member, *, disabled: bool = False) -> h.Element:
        return button(label, disabled=disabled, on_click=lambda: controls.act(Action(kind, target)))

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
    actions = (
        act("Start", "start") if raft is None else act("Stop", "stop"),
        act("Connect", "join") if member in network.isolated else act("Cut off", "cut"),
        act("Speed up", "fast") if member in network.slow else act("Slow down", "slow"),
        act("Trigger timeout", "timeout", disabled=raft is None or raft.role is Role.LEADER),
        act("Write here", "write", disabled=raft is None),
    )
    if network.group or network.isolated:
        split = act("Connect all", "heal", "")
    else:
        split = act("Cut the network in two", "split", controls.player.sides())
    new = button("New history", on_click=partial(controls.choose, ""))
    bars = h.div(actions, class_="bar"), h.div(split, new, class_="bar", id="network-actions")
    return _panel("break", name(member), h.p(state, id="member-state"), bars)


@h.memo
def _code(controls: Controls, source: str) -> h.Element:
    module, _, path = source.partition(":")
    code = h.code(source and highlight(read_source(source)), id="code-text")
    content = h.p(f"{module}, as it runs in this page"), h.pre(code, tabindex=0)
    return _dialog("code", path, partial(setattr, controls, "source", ""), content)


def _message(controls: Controls) -> h.Element:
    close = partial(setattr, controls, "flight", None)
    if (flight := controls.flight) is None:
        return _dialog("message", "", close, None)
    drop = partial(controls.act, Action("lose", str(flight.number)))
    content = (
        h.p(f"“{describe(flight.message)}”"),
        h.pre(h.code(notation.message(flight.message)), tabindex=0),
        flight.lost_at is None and button("Drop this message", on_click=drop),
    )
    return _dialog("message", f"{name(flight.sender)} to {name(flight.receiver)}", close, content)


def _dialog(key: str, title: str, close: Callable[[], None], content: h.Child) -> h.Element:
    """A dialog that is open while it has a title."""
    top = h.form(h.h2(title), h.button("Close"), on_submit=close)
    return h.dialog(
        top, content, id=key, key=key, aria_label=title, modal=bool(title), on_close=close
    )
