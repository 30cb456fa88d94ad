"""An interactive Raft visualization: five members run the real algorithm in one browser page.

`simulation` runs the members and their network, `story` narrates events, and `lessons` holds
scripted histories. `drawing` renders them in plain Python, and `page` runs it all in a browser.
"""
