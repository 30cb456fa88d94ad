"""What all transports between members share.

`link` turns any ordered, reliable channel into a connection between two members. `fencing` stops
the older of two incarnations of a member.
"""
