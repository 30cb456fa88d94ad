"""Compares the todo app with a minimal Yjs page, as two people experience them."""
