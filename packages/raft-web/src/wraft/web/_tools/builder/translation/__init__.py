"""Finds translatable messages, and reads and writes `.po` files. `builder.languages` uses it."""
