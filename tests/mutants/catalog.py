"""All planted bugs, except those that the simulation of the whole product must find."""

from tests.mutants import keepers, pages, servers
from tests.mutants.core import (
    amnesia,
    client,
    clone,
    election,
    keeper,
    membership,
    queue,
    recovery,
    replication,
    storage,
    upgrade,
    version,
)

_CORE = (election, replication, storage, membership, client, recovery, amnesia, clone, version)
_MODULES = (*_CORE, upgrade, queue, keeper, keepers, pages, servers)

MUTANTS = tuple(mutant for module in _MODULES for mutant in module.MUTANTS)
