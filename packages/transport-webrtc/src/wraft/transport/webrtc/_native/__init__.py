"""The transport of a process without a browser, over aiortc and websockets."""
