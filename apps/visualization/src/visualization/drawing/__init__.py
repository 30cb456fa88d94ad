"""The views of the page. Plain Python: the builder draws the first picture with them, too."""
