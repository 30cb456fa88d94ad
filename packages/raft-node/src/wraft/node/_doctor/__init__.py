"""The checks of `wraft doctor`. Each one is a function that returns or yields a `Finding`."""
