"""Connects a member to the keepers of its cluster, and to other members through them."""
