"""An interactive Raft visualization: five members run the real algorithm in one browser page.

`simulation` runs the members and their network, `story` narrates events, and `lessons` holds
scripted histories. These are plain Python; `page` draws them.
"""
