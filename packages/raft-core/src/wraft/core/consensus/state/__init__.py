"""The consensus state of one member (paper, figure 2): data, and the rules that keep it consistent.

The handlers in `consensus` change it. Imports `log`, `configuration` and `wire`, never a handler.
"""
