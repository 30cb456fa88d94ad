"""The panels of the page, as `wraft.web.html` elements. Only the charts need a browser."""
