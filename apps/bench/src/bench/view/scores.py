"""The scores of the standard benchmark, and the button that starts it."""

from collections.abc import Callable
from datetime import UTC, datetime

from bench.formatting import disturbed, local_time, milliseconds, rate
from bench.standard import PLANS
from bench.state import BenchState, Score
from bench.view.members import Members
from bench.view.parts import button
from wraft.web import html as h

_EXPLANATION = (
    "Single writes wait for each other. Pipelined writes do not: {outstanding} are in flight at a "
    "time, and share messages."
).format(outstanding=PLANS["pipelined"].outstanding)
_HINT = "Scores depend on the machine and the browser, so compare only those of one setup."


def scores_panel(
    state: BenchState, members: Members, start: Callable[[], None], *, can_start: bool
) -> h.Element:
    """One tile for each plan."""
    tiles = (_tile(name, state) for name in PLANS)
    return h.section(
        h.dl(tiles, class_="tiles"),
        button(
            "Start",
            class_="main",
            disabled=not can_start,
            on_click=start,
            data_testid="standard-start",
        ),
        h.p(
            _origin(state, members),
            h.span(_abandoned(state), class_="caveat"),
            class_="outcome",
            role="status",
            data_testid="standard-outcome",
        ),
        h.p(_EXPLANATION, class_="hint"),
        h.p(_HINT, class_="hint"),
        h.p(headline(state), hidden=True, data_headline=""),  # for the demo's front page
        class_="panel scores",
        aria_label="Standard benchmark",
        key="scores",
    )


def _tile(name: str, state: BenchState) -> h.Element:
    label = h.dt(f"{name.capitalize()} writes, {PLANS[name].outstanding} at a time")
    score = state.scores.get(PLANS[name].outstanding)
    is_old = score is not None and name not in _new_scores(state)
    value: h.Child = h.small("not measured yet")
    if score is not None:
        value = (
            f"{rate(score.writes_per_second)}/s ",
            h.small(f"{milliseconds(score.median_ms)} each (median)"),
            is_old and h.small("From an earlier run.", class_="caveat"),
            bool(score.disturbances) and h.small(disturbed(score.disturbances), class_="caveat"),
        )
    return h.div(
        label, h.dd(value, class_=[is_old and "old"], data_testid=f"score-{name}"), key=name
    )


def _new_scores(state: BenchState) -> dict[str, Score]:
    """Return the scores of the standard run that began last, by the name of their half."""
    return {
        name: score
        for name, plan in PLANS.items()
        if (score := state.scores.get(plan.outstanding))
        and state.standard is not None
        and score.run == state.standard.id
    }


def _origin(state: BenchState, members: Members) -> str:
    if state.standard is None:
        return ""
    started = local_time(datetime.fromtimestamp(state.standard.started, UTC))
    return f"Started in {members.name(state.standard.member)}, {started}. "


def _abandoned(state: BenchState) -> str:
    standard = state.standard
    if standard is None or len(_new_scores(state)) == len(PLANS):
        return ""
    if state.run is not None and state.run.id == standard.id:
        return ""
    return f"The run was abandoned: {standard.failure}."


def headline(state: BenchState) -> str:
    """Summarize the standard run that began last; "" until it has a score or is abandoned."""
    scores = _new_scores(state)
    figures = " and ".join(
        f"{rate(score.writes_per_second)} {name} ({milliseconds(score.median_ms)} each)"
        for name, score in scores.items()
    )
    disturbances = dict.fromkeys(text for score in scores.values() for text in score.disturbances)
    sentences = (
        figures and f"Writes per second: {figures}.",
        disturbed(list(disturbances)),
        _abandoned(state),
    )
    return " ".join(filter(None, sentences))
