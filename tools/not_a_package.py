"""The build backend of the repository's root. It tells whoever runs `pip install .` what to do."""

raise SystemExit("""\
This folder is a workspace, not a package. Install one of its packages instead:

    pip install ./packages/wraft

See docs/how_to/install.md for the others, or run `make python` to work on WRaft itself.""")
