"""Finds accessibility problems of pages with axe-core."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from playwright.sync_api import Page

AXE = Path(__file__).resolve().parents[2] / "node_modules/axe-core/axe.min.js"
RUN = "axe.run(document, { resultTypes: ['violations'] })"
"""Only the violations: a report of all nodes takes longer."""
SHAPES = [(width, scheme) for width in (1200, 360) for scheme in ("light", "dark")]
"""Widths in pixels and colour schemes."""

END_ANIMATIONS = """() => Promise.allSettled(
    document.getAnimations()
        .filter(each => each.effect.getComputedTiming().endTime !== Infinity)
        .map(each => each.finished)
)"""
"""Wait for animations, during which the contrast can be too low."""


def violations(page: Page, width: int, scheme: Any) -> list[str]:
    """Return all problems of a page with this width and colour scheme."""
    page.set_viewport_size({"width": width, "height": 800})
    page.emulate_media(color_scheme=scheme)
    page.evaluate(END_ANIMATIONS)
    if not page.evaluate("'axe' in window"):
        page.evaluate(AXE.read_text())  # The policy of the page forbids a script element.
    result = page.evaluate(RUN)
    return [
        f"{violation['id']}: {[node['target'] for node in violation['nodes']]}"
        for violation in result["violations"]
    ]


SMALL_TARGETS = """() => {
    const reaches = (element, control) => {
        element.scrollIntoView({ block: "center", behavior: "instant" });
        const { left, top, width, height } = element.getBoundingClientRect();
        return [-21, 21].every(distance => {
            const hit = document.elementFromPoint(left + width / 2, top + height / 2 + distance);
            return hit && (control.contains(hit) || hit.closest("label")?.control === control);
        });
    };
    return [...document.querySelectorAll("a:not(p a), button, input, summary")]
        .filter(each => each.checkVisibility({ visibilityProperty: true }))
        .filter(each => ![each, ...(each.labels ?? [])].some(area => reaches(area, each)))
        .map(each => each.outerHTML);
}"""
"""The area to touch can be larger than what is drawn. Links in a text may be as small as it."""


def small_targets(page: Page) -> list[str]:
    """Return the controls with less than 44 pixels of height for fingers. Only in Chromium."""
    page.set_viewport_size({"width": 360, "height": 740})
    devtools = page.context.new_cdp_session(page)
    devtools.send("Emulation.setTouchEmulationEnabled", {"enabled": True})
    assert page.evaluate("matchMedia('(pointer: coarse)').matches")
    found: list[str] = page.evaluate(SMALL_TARGETS)
    devtools.detach()  # ends the emulation
    return found
