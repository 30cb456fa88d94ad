"""The report of a run as one HTML file: results, time line, numbers and faults."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from html import escape
from itertools import pairwise
from pathlib import Path

import msgspec

from tests.chaos.outcome import Outcome
from tests.chaos.timeline import describe, draw

STYLE = Path(__file__).with_name("report.css")
LEGEND = (
    ("fault", "fault"),
    ("recovery", "recovery from a fault"),
    ("m0", "leader (a colour for each member)"),
    ("follower", "follower"),
    ("recovering", "catching up after amnesia"),
    ("stopped", "stopped"),
    ("no-answer", "no answer"),
    ("done", "operation answered"),
    ("refused", "operation refused"),
    ("unknown", "operation with unknown outcome"),
)
ENDED = "The last fault ended at {:.0f} s. Point at a coloured part to see more."
REPEATED = "This gives the same faults in the same order, but not at exactly the same times."


def write(outcome: Outcome, folder: Path) -> Path:
    """Write the report and its data into the folder; return the path of the report."""
    page = folder / "report.html"
    page.write_text(html(outcome), encoding="utf-8")
    data = {
        "occurrences": outcome.occurrences,
        "checks": outcome.results.checks,
        "samples": outcome.samples,
    }
    (folder / "run.json").write_bytes(msgspec.json.encode(data))
    return page


def html(outcome: Outcome) -> str:
    """Return the report as HTML."""
    picture = draw(
        outcome.names, outcome.samples, outcome.occurrences, outcome.entries, outcome.seconds
    )
    legend = "".join(
        f'<span><svg width="12" height="12"><rect class="{kind}" width="12" height="12" rx="2"/>'
        f"</svg>{text}</span>"
        for kind, text in LEGEND
    )
    title = f"Chaos run, seed {outcome.options.seed}"
    parts = [
        f"<h1>{title}</h1>",
        f'<p class="soft">{escape(_subtitle(outcome))}</p>',
        _results(outcome),
        "<h2>Time line</h2>",
        f'<div class="line">{picture.labels}',
        f'<div class="scroll" tabindex="0">{picture.drawing}</div></div>',
        f'<div class="legend">{legend}</div>',
        f'<p class="soft">{ENDED.format(outcome.faults_ended)}</p>',
        "<h2>Numbers</h2>",
        "<dl>" + "".join(f"<dt>{k}<dd>{escape(v)}" for k, v in _numbers(outcome)) + "</dl>",
        "<h2>Excluded faults</h2>",
        "<p>A cluster in this mode need not survive these, or they are not possible here:</p>",
        _list(outcome.setting.exclusions()),
        "<h2>Repeat this run</h2>",
        f"<p><code>{escape(command(outcome))}</code></p>",
        f'<p class="soft">{REPEATED}</p>',
        "<h2>Faults</h2>",
        _faults(outcome),
        _errors(outcome),
    ]
    return (
        '<!doctype html><html lang="en"><meta charset="utf-8">'
        '<meta name="viewport" content="width=device-width">'
        f"<title>{title}: {_summary(outcome)}</title>"
        f"<style>{STYLE.read_text(encoding='utf-8')}</style><body><main>"
        + "\n".join(parts)
        + "</main></body></html>\n"
    )


def command(outcome: Outcome) -> str:
    """Return the command that repeats the run."""
    options = outcome.options
    browsers = "".join(kind[0] for kind in options.members)
    if options.kills:
        length = f"KILLS_OF_ALL={options.kills}" if options.kill_all else f"KILLS={options.kills}"
    elif options.steps:
        length = f"CHAOS='--steps {options.steps}'"
    else:
        length = f"MINUTES={options.seconds / 60:g}"
    return (
        f"make chaos-windows DURABILITY={options.durability} BROWSERS={browsers} {length} "
        f"SEED={options.seed}"
    )


def _summary(outcome: Outcome) -> str:
    return "all checks passed" if outcome.results.passed else "a check failed"


def _subtitle(outcome: Outcome) -> str:
    mode = outcome.options.durability
    return f"mode “{mode}”, {', '.join(outcome.names)}; {outcome.versions}; {outcome.revision}"


def _results(outcome: Outcome) -> str:
    lines = []
    for each in outcome.results.checks:
        kind, mark = ("", "✓") if each.passed else (' class="bad"', "✗")
        lines.append(
            f'<li{kind}><span class="mark">{mark}</span><b>{escape(each.name)}.</b> '
            f"{escape(each.message)}</li>"
        )
    kind = "verdict" if outcome.results.passed else "verdict bad"
    return (
        f'<section class="{kind}"><strong>{_summary(outcome).capitalize()}</strong>'
        f"<ul>{''.join(lines)}</ul></section>"
    )


def _numbers(outcome: Outcome) -> Iterator[tuple[str, str]]:
    entries = outcome.entries
    outcomes = Counter(each.outcome for each in entries)
    injected = [each for each in outcome.occurrences if not each.skipped]
    kinds = Counter(str(each.fault.kind) for each in injected).most_common()
    leaders = {(each.term, each.leader) for each in outcome.samples if each.leader is not None}
    yield "duration", f"{outcome.seconds:.0f} s, with faults for {outcome.faults_ended:.0f} s"
    counts = f"{outcomes['done']} answered, {outcomes['refused']} refused"
    yield "operations", f"{len(entries)}: {counts}, {outcomes['unknown']} with unknown outcome"
    yield "acknowledged writes", str(sum(each.written is not None for each in entries))
    yield "faults", f"{len(injected)}: " + ", ".join(f"{kind} {count}" for kind, count in kinds)
    yield "skipped faults", str(len(outcome.occurrences) - len(injected))
    yield "leaders", str(len(leaders))
    yield "longest time without an answer", f"{_longest_gap(outcome):.1f} s"


def _longest_gap(outcome: Outcome) -> float:
    times = sorted(each.returned for each in outcome.entries if each.outcome == "done")
    return max((late - early for early, late in pairwise(times)), default=0.0)


def _faults(outcome: Outcome) -> str:
    rows = []
    for each in outcome.occurrences:
        ended = each.started if each.ended is None else each.ended
        recovered = ended if each.recovered is None else each.recovered
        rows.append(
            f'<tr><td class="number">{each.step}<td class="number">{each.started:.1f}'
            f"<td>{escape(describe(each, outcome.names))}"
            f'<td class="number">{ended - each.started:.1f}<td class="number">'
            f"{recovered - ended:.1f}"
        )
    return (
        '<table><tr><th class="number">step<th class="number">start, s<th>fault'
        '<th class="number">duration, s<th class="number">recovery, s' + "".join(rows) + "</table>"
    )


def _errors(outcome: Outcome) -> str:
    texts = []
    for name, errors in outcome.errors.items():
        for text, count in Counter(errors).most_common():
            times = f", {count} times" if count > 1 else ""
            texts.append(f"<p>{escape(name)}{times}</p><pre>{escape(text)}</pre>")
    if not texts:
        return ""
    return f"<details><summary>Errors of pages</summary>{''.join(texts)}</details>"


def _list(lines: Iterable[str]) -> str:
    return "<ul>" + "".join(f"<li>{escape(line)}</li>" for line in lines) + "</ul>"
