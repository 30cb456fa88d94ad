"""Reads the clock of the server that has delivered this page."""

from secrets import token_hex

from wraft.web._shell.ui.document import Document


async def read_site_clock(document: Document) -> float | None:
    """Return its seconds since 1970, or None. A failed request raises."""
    if document.is_offline():
        return None
    window = document.window
    url = f"{window.location.origin}{window.location.pathname}?{token_hex(4)}"  # past any cache
    options = document.js_object(method="HEAD", cache="no-store", redirect="manual")
    headers = (await window.fetch(url, options)).headers
    if not headers.has("Date"):
        return None
    # A CDN that ignores the query repeats the original date, and says how old that is.
    age = int(headers.get("Age")) if headers.has("Age") else 0
    return float(window.Date.parse(headers.get("Date"))) / 1000 + age
