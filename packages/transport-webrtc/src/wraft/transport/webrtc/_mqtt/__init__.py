"""Signalling through an MQTT broker instead of an introducer.

`broker_socket.py` has the socket, and `room.py` the rules. The platforms provide the MQTT client
and the cipher. Imports only `signalling`.
"""
