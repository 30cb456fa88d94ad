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
    """The origin's local storage and its databases' names, without profile and bookkeeping."""
    found = page.evaluate(STORED)
    found.pop("raft-person", None)
    found.pop("raft-web-redo", None)
    bookkeeping = "raft-web-stamp:", "wraft-lock/"
    return {name: text for name, text in found.items() if not name.startswith(bookkeeping)}
