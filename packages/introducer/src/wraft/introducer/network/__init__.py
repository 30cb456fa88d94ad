"""The network side of the introducer: HTTP requests, WebSockets, pings and timeouts."""
