"""Unstable: what WRaft's other packages need from this one. It may change in any release."""

from typing import TYPE_CHECKING

from wraft.core._callbacks import call_each, resolve
from wraft.core._checks import (
    check_flag,
    check_methods,
    check_no_token,
    check_node_id,
    check_not_importing,
    check_number,
    check_type,
    importing_state,
    printable,
)
from wraft.core._clients import ClientPort, Latch, NodeThread, active_gevent, call_cancellable
from wraft.core._consensus import log
from wraft.core._consensus.configuration import decode_configuration
from wraft.core._consensus.effects import Proposed
from wraft.core._consensus.log import IncomingSnapshot
from wraft.core._driver.proposals import Proposals, require_proposable
from wraft.core._state_machine.annotations import HasFields, is_array
from wraft.core._state_machine.commands import (
    Guess,
    Method,
    NotOptimistic,
    QueryOf,
    commands_of,
    queries_of,
)
from wraft.core._state_machine.failures import command_failure, encode_failure
from wraft.core._state_machine.sessions import Outcome, SessionCommands, decode_session_commands
from wraft.core._state_machine.stored import CommandDecoder, SchemaMismatch, StateDecoder
from wraft.core._types import (
    CLOSED,
    COMMAND,
    CONFIGURATION,
    GENERATION_BITS,
    KEEPER_PREFIX,
    MAX_COUNT,
    MAX_METADATA_BYTES,
    MAX_NAME,
    NOOP,
    Count,
    Entry,
    FirstNumber,
    Index,
    Name,
    Release,
    RequestId,
    Term,
    format_bytes,
    generation_of,
    term_text,
)
from wraft.core._wire.messages import (
    APPLIED,
    EXPIRED,
    FAILED,
    NO_HEADER,
    NOT_LEADER,
    Answer,
    AppendEntries,
    AppendReply,
    FetchLog,
    FetchReply,
    Header,
    InstallSnapshot,
    Removal,
    SnapshotReply,
)

if TYPE_CHECKING:
    from wraft.core._consensus.membership.other_clusters import are_separate
    from wraft.core._consensus.quorum import is_quorum
    from wraft.core._determinism import check_migrate
    from wraft.core._keeper import (
        MAX_FETCH_BYTES,
        Keeper,
        KeeperReply,
        KeeperRequest,
        KeeperState,
        is_removed,
    )
    from wraft.core._node import active_state, cluster_release, finish, latest_entries, run_query
    from wraft.core._observability.fault_tolerance import Level, describe_fault_tolerance
    from wraft.core._releasing import ReleaseError
    from wraft.core._releasing.folder import discard_releases, discarded_in, write_files
    from wraft.core._releasing.release import (
        Mode,
        release_state,
        restore_releases,
    )
    from wraft.core._state_machine.code import module_of
    from wraft.core._state_machine.codec import Codec
    from wraft.core._state_machine.conversion import Converter
    from wraft.core._state_machine.copying import copy_of
    from wraft.core._state_machine.cycles import require_acyclic
    from wraft.core._state_machine.introspection import (
        app_name_of,
        serializer_of,
        types_of_apply,
    )
    from wraft.core._state_machine.isolation import isolated
    from wraft.core._state_machine.releases import (
        RELEASE_NAME,
        RELEASES,
        read_release,
        release_name,
        releases_in,
        releases_of,
        stored_version,
    )
    from wraft.core._state_machine.sharing import Sharing
    from wraft.core._state_machine.timeline import Contents, Timeline, Timer
    from wraft.core._state_machine.unstorable import export_json
    from wraft.core._state_machine.validation import check_state
    from wraft.core._state_machine.values import ValueChanged
    from wraft.core._wire.codec import (
        decode_any_message,
        decode_header,
        decode_keeper_message,
        encode_header,
        encode_message,
    )
else:
    _LAZY = {
        "_consensus.membership.other_clusters": ["are_separate"],
        "_consensus.quorum": ["is_quorum"],
        "_determinism": ["check_migrate"],
        "_keeper": [
            "Keeper",
            "KeeperReply",
            "KeeperRequest",
            "KeeperState",
            "MAX_FETCH_BYTES",
            "is_removed",
        ],
        "_node": ["active_state", "cluster_release", "finish", "latest_entries", "run_query"],
        "_observability.fault_tolerance": ["Level", "describe_fault_tolerance"],
        "_releasing": ["ReleaseError"],
        "_releasing.folder": ["discard_releases", "discarded_in", "write_files"],
        "_releasing.release": ["Mode", "release_state", "restore_releases"],
        "_state_machine.code": ["module_of"],
        "_state_machine.codec": ["Codec"],
        "_state_machine.conversion": ["Converter"],
        "_state_machine.copying": ["copy_of"],
        "_state_machine.sharing": ["Sharing"],
        "_state_machine.cycles": ["require_acyclic"],
        "_state_machine.introspection": [
            "app_name_of",
            "serializer_of",
            "types_of_apply",
        ],
        "_state_machine.isolation": ["isolated"],
        "_state_machine.releases": [
            "RELEASES",
            "RELEASE_NAME",
            "read_release",
            "release_name",
            "releases_in",
            "releases_of",
            "stored_version",
        ],
        "_state_machine.timeline": ["Contents", "Timeline", "Timer"],
        "_state_machine.unstorable": ["export_json"],
        "_state_machine.validation": ["check_state"],
        "_state_machine.values": ["ValueChanged"],
        "_wire.codec": [
            "decode_any_message",
            "decode_header",
            "decode_keeper_message",
            "encode_header",
            "encode_message",
        ],
    }

    def __getattr__(name: str) -> object:
        """Import lazily, so that pages and `wraft get` load only what they use."""
        for module, names in _LAZY.items():
            if name in names:
                return getattr(__import__(f"wraft.core.{module}", fromlist=[name]), name)
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
