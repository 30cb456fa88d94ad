"""Test suites for your own ``Storage``, ``Transport`` and ``State``.

Inherit from a suite in a test file, and define how your object is created. pytest needs anyio's
plugin to run the tests. Tests whose hooks are not defined are skipped, and name the missing hooks.

This package may import the interfaces, and ``state_machine``.
"""

from wraft.testing.conformance.state import StateConformance
from wraft.testing.conformance.storage import LossyStorageConformance, StorageConformance
from wraft.testing.conformance.transport import TransportConformance

__all__ = [
    "LossyStorageConformance",
    "StateConformance",
    "StorageConformance",
    "TransportConformance",
]
