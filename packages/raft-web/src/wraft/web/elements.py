"""Creates elements and listens to their events. Needs Pyodide."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from js import document
from pyodide.ffi import create_proxy

if TYPE_CHECKING:
    from wraft.web.dom import JsElement


def make(
    tag: str, class_name: str, *children: JsElement | str, **attributes: str
) -> Any:  # its attributes depend on the tag
    """Create an element.

    In the name of an attribute an underscore stands for a dash; one at the end is dropped (`for_`).
    """
    element = document.createElement(tag)
    if class_name:
        element.className = class_name
    for name, value in attributes.items():
        element.setAttribute(name.rstrip("_").replace("_", "-"), value)
    if children:
        element.append(*children)
    return element


def listen(element: JsElement, kind: str, handler: Callable[[Any], object]) -> None:
    """Call `handler` with each event of this kind, as long as the page exists.

    It may be a coroutine function. Then each call runs as a task.
    """
    element.addEventListener(kind, create_proxy(handler))


def update_children(parent: JsElement, *children: JsElement, focus: JsElement) -> None:
    """Show these children, which have ids, in this order instead of the present ones.

    A child that looks as before stays, so nobody's click or selected text is lost. In one that has
    changed, the focus stays at its place. If that is gone, the next control gets the focus, or else
    `focus`: from no control, the Tab key would start at the top. Listen to events on `parent`.
    """
    active = document.activeElement
    present = {child.id: child for child in parent.children}
    had_focus = [child.contains(active) for child in present.values()]
    following = list(present)[had_focus.index(True) :] if True in had_focus else []
    for key in present.keys() - {child.id for child in children}:
        present[key].remove()
    for place, child in enumerate(children):
        shown = present.get(child.id, child)
        if not shown.isEqualNode(child):
            focused = [one.isSameNode(active) for one in shown.querySelectorAll("*")]
            shown.replaceWith(child)
            for one, was_active in zip(child.querySelectorAll("*"), focused, strict=False):
                if was_active:
                    one.focus()
            shown = child
        if not shown.isSameNode(there := parent.children.item(place)):
            inside = document.activeElement
            parent.insertBefore(shown, there)  # takes the focus from it
            if shown.contains(inside):
                inside.focus()
    if following and not parent.contains(document.activeElement):
        staying = [child for child in parent.children if child.id in following]
        _focus_first(*(one for child in staying for one in child.querySelectorAll("*")), focus)


def _focus_first(*elements: JsElement) -> None:
    """Focus the first of these elements that can have the focus."""
    for element in elements:
        element.focus()
        if element.isSameNode(document.activeElement):
            return
