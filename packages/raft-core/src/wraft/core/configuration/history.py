"""The configurations in a member's log, and which of them is in force."""

from collections.abc import Sequence
from math import inf

from wraft.core.configuration.configuration import Configuration, decode_configuration
from wraft.core.types import Index, NodeId
from wraft.core.wire.entries import COMMAND, CONFIGURATION, Entry


class ConfigurationHistory:
    """The configurations in the log of one member. ``RaftState`` inherits from this class."""

    configurations: list[tuple[Index, Configuration]]
    """Each configuration with its index. The first was in force before the log's first entry."""
    configuration: Configuration
    """The configuration in force: the last in the log, committed or not (paper, section 6)."""
    configuration_index: Index
    uncommitted_configuration: float
    """The index of the configuration in force; ``inf`` once this member knows it as committed."""
    tombstones: frozenset[NodeId] = frozenset()
    """Members that a committed configuration has removed. Their messages are ignored."""
    committed_configuration = Configuration()
    """The latest that this member knows as committed, and that is not joint."""
    skip_entries: list[Entry]
    """The entries of the kinds HOLD and SKIP in the log (``consensus.cluster.skipped_entries``)."""

    def start_configurations(
        self, index: Index, configuration: Configuration, entries: Sequence[Entry]
    ) -> None:
        """Start with the configuration of a snapshot, at ``index``, and the entries after it.

        Without a snapshot ``index`` is 0 and the configuration is empty.
        """
        self.configurations = [(index, configuration)]
        self.skip_entries = []
        self.uncommitted_configuration = index or inf
        self._use_last()
        self.add_configurations(entries)

    def add_configurations(self, entries: Sequence[Entry]) -> None:
        """Put the configurations in force that were appended to the log."""
        known = self.configuration_index
        for entry in entries:
            if entry.kind <= COMMAND:
                continue
            if entry.kind != CONFIGURATION:
                self.skip_entries.append(entry)
            elif entry.index > known:
                self.configurations.append((entry.index, decode_configuration(entry.data)))
                self.uncommitted_configuration = entry.index
                self._use_last()

    def truncate_configurations(self, index: Index) -> None:
        """Return to the configuration before ``index``: the log was truncated from there."""
        self.skip_entries = [entry for entry in self.skip_entries if entry.index < index]
        while self.configurations[-1][0] >= index:
            self.configurations.pop()
            self._use_last()
            self.uncommitted_configuration = self.configuration_index

    def voters_since(self, index: Index) -> frozenset[NodeId]:
        """Return all that were voters at entry ``index`` or later. It must not be compacted."""
        first = max(start for start, _ in self.configurations if start <= index)
        since = [each.all_voters for start, each in self.configurations if start >= first]
        return frozenset().union(*since)

    def compact_skip_entries(self, index: Index) -> None:
        """The log was compacted up to ``index``."""
        self.skip_entries = [entry for entry in self.skip_entries if entry.index > index]

    def _use_last(self) -> None:
        # Two attributes instead of properties: every step reads them many times.
        self.configuration_index, self.configuration = self.configurations[-1]

    def commit_configuration(self) -> None:
        """The configuration in force is committed. While joint it removes nobody yet."""
        self.uncommitted_configuration = inf
        if not self.configuration.is_joint:
            self.tombstones = frozenset(self.configuration.tombstones)
            self.committed_configuration = self.configuration
