"""What an operator sees: status, events, fault tolerance.

Reads the driver and the algorithm and changes neither. Only `node` and `testing` import it.
"""
