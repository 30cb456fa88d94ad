"""Makes the site's navigation from lists of links, which also read well on the code host.

In a page called `index.md`, and in the index of the examples, each list item or table row that
begins with a link to a Markdown file puts that file below the page.
"""

import re

from sphinx.application import Sphinx

ENTRY = re.compile(r"^(?:- |\| )\[[^\]]+\]\((?![a-z]+:)([^)#]+)\.md\)", re.MULTILINE)


def add_toctree(_app: Sphinx, page: str, source: list[str]) -> None:
    """Append a hidden `toctree` with these files."""
    if page.endswith("/index") or page == "examples/README":
        entries = ENTRY.findall(source[0])
        source[0] += "\n".join(["", "```{toctree}", ":hidden:", "", *entries, "```", ""])


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    app.connect("source-read", add_toctree)
    return {"parallel_read_safe": True, "parallel_write_safe": True}
