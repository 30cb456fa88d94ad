"""What an operator sees: status, events, metrics, fault tolerance.

Reads the driver and the algorithm and changes neither. Only `node` and `testing` import it.
"""
