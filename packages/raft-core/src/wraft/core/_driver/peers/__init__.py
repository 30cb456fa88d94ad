"""A member's side of the network."""
