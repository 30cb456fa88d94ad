"""A running member or viewer: passes the facts of `model` to `ui`, and gives the app a room."""
