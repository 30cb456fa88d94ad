"""The scores of the standard benchmark, and the button that starts it."""

from collections.abc import Callable, Mapping

from bench.formatting import milliseconds, rate
from bench.standard import PLANS
from bench.state import Score
from bench.view.parts import button
from wraft.web import html as h

_EXPLANATION = (
    "Single writes wait for each other. Pipelined writes do not: {outstanding} are in flight at a "
    "time, and share messages."
).format(outstanding=PLANS["pipelined"].outstanding)
_YARDSTICK = (
    "The original WRaft, in Rust, measures single writes, and cannot pipeline. Side by side on two "
    "server cores, it made about 750 per second at the leader and 450 at a follower, and this page "
    "reached 91 to 99% of that (70% on a slower machine). Its author's 2,000 per second are from "
    "another machine."
)


def scores_panel(
    scores: Mapping[int, Score], start: Callable[[], None], *, can_start: bool
) -> h.Element:
    """One tile for each plan."""
    tiles = (_tile(name, scores.get(plan.outstanding)) for name, plan in PLANS.items())
    return h.section(
        h.dl(tiles, class_="tiles"),
        button(
            "Start",
            class_="main",
            disabled=not can_start,
            on_click=start,
            data_testid="standard-start",
        ),
        h.p(_EXPLANATION, class_="hint"),
        h.p(_YARDSTICK, class_="hint"),
        h.p(_headline(scores), hidden=True, data_headline=""),  # for the demo's front page
        class_="panel scores",
        aria_label="Standard benchmark",
        key="scores",
    )


def _tile(name: str, score: Score | None) -> h.Element:
    label = h.dt(f"{name.capitalize()} writes, {PLANS[name].outstanding} at a time")
    value: h.Child = h.small("not measured yet")
    if score is not None:
        latency = h.small(f"{milliseconds(score.median_ms)} each (median)")
        value = f"{rate(score.writes_per_second)}/s ", latency
    return h.div(label, h.dd(value, data_testid=f"score-{name}"), key=name)


def _headline(scores: Mapping[int, Score]) -> str:
    parts = [
        f"{rate(score.writes_per_second)} {name} ({milliseconds(score.median_ms)} each)"
        for name, plan in PLANS.items()
        if (score := scores.get(plan.outstanding))
    ]
    return f"Writes per second: {' and '.join(parts)}." if parts else ""
