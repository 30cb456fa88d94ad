"""Goes the way to other members over WebRTC step by step, to find the step that fails.

Needs the extra `webrtc`. Imports what the transports import.
"""
