"""Finds and creates elements of the page."""

from typing import TYPE_CHECKING, Any

from js import document

if TYPE_CHECKING:
    from wraft.web.elements import JsElement

_SVG = "http://www.w3.org/2000/svg"


def find(element_id: str) -> Any:  # its attributes depend on the element
    """Return the element with this id. The page has it."""
    return document.getElementById(element_id)


def make_group(class_name: str, content: str, **attributes: str) -> "JsElement":
    """Create an SVG group."""
    group: JsElement = document.createElementNS(_SVG, "g")
    group.setAttribute("class", class_name)
    for name, value in attributes.items():
        group.setAttribute(name, value)
    group.innerHTML = content
    return group
