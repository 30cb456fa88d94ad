"""JavaScript that inspects a page, or does to it what a browser would."""

from __future__ import annotations

from typing import Any

from playwright.sync_api import Page

INSTALL = """async () => {
    const { installing } = await navigator.serviceWorker.register("/sw.js");
    if (!installing) return "redundant";
    return new Promise((done) => { installing.onstatechange = () => done(installing.state); });
}"""
STORED = """async () => {
    const databases = await indexedDB.databases();
    return {...localStorage, ...Object.fromEntries(databases.map(({name}) => [name, "database"]))};
}"""
TRANSLATE = """() => {
    const translate = () => {
        const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
        const texts = [];
        while (walker.nextNode()) texts.push(walker.currentNode);
        for (const text of texts) {
            if (!text.data.trim() || text.parentNode.closest("font, script, textarea")) continue;
            const font = document.createElement("font");
            font.appendChild(document.createElement("font")).append(`«${text.data}»`);
            text.replaceWith(font);
        }
    };
    window.translator = new MutationObserver(translate);
    translator.observe(document.body, { childList: true, subtree: true });
    translate();
}"""
"""Replaces all texts, now and later, in the way of Chrome's translation."""


def from_snapshot(page: Page) -> bool:
    return bool(page.evaluate("performance.getEntriesByName('raft-snapshot').length"))


def stored(page: Page) -> Any:
    """The origin's local storage and the names of its databases.

    It leaves out the person's name, and the markers of locks, which come and go with the locks.
    """
    found = page.evaluate(STORED)
    found.pop("raft-person", None)
    return {key: value for key, value in found.items() if not key.startswith("wraft-lock/")}
