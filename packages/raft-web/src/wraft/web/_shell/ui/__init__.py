"""The markup and the wording of everything around the app."""
