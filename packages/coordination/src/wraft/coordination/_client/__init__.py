"""The client API, which sends commands and queries through a `MemberConnection`."""
