"""Test suites for your own `Storage`, `Transport` and `State`.

Subclass a suite in a test file, and define how your object is created. pytest needs anyio's
plugin to run the tests. Tests whose hooks are not defined are skipped with a message naming them.
"""

from wraft.testing.conformance._state import StateConformance
from wraft.testing.conformance._storage import LossyStorageConformance, StorageConformance
from wraft.testing.conformance._transport import TransportConformance

__all__ = [
    "LossyStorageConformance",
    "StateConformance",
    "StorageConformance",
    "TransportConformance",
]
