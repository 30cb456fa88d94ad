"""Notifies a member's observers, and describes its fault tolerance in words."""
