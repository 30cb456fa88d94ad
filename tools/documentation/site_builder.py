"""Writes the pages in `docs/` to the top of the site.

Sphinx reads the whole repository, so `docs/how_to/updates.md` would become
`docs/how_to/updates.html`. This builder drops the first `docs/`.
"""

import json
from pathlib import Path

from sphinx.application import Sphinx
from sphinx.builders.html import StandaloneHTMLBuilder

PREFIX = "docs/"


class SiteBuilder(StandaloneHTMLBuilder):
    """The HTML builder with shorter URLs."""

    def get_target_uri(self, docname: str, typ: str | None = None) -> str:
        return super().get_target_uri(docname.removeprefix(PREFIX), typ)

    def get_output_path(self, page_name: str, /) -> Path:
        return super().get_output_path(page_name.removeprefix(PREFIX))

    def dump_search_index(self) -> None:
        """Write the search index, whose script makes links from the names of documents."""
        super().dump_search_index()
        file = Path(self.outdir, self.searchindex_filename)
        start, end = "Search.setIndex(", ")"
        index = json.loads(file.read_text().removeprefix(start).removesuffix(end))
        index["docnames"] = [name.removeprefix(PREFIX) for name in index["docnames"]]
        file.write_text(f"{start}{json.dumps(index, separators=(',', ':'))}{end}")


def setup(app: Sphinx) -> dict[str, bool]:
    """Replace the HTML builder."""
    app.add_builder(SiteBuilder, override=True)
    return {"parallel_read_safe": True, "parallel_write_safe": True}
