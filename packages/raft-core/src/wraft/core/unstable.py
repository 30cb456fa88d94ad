"""Unstable: what WRaft's own hosts need beyond `wraft.core.host`. It may change in any release.

No storage or transport needs it. `wraft.node` serves clients with it, and `wraft.web` shows
pending changes, saves files and generates types. Both have the command `wraft release`.
"""

from typing import TYPE_CHECKING

from wraft.core._checks import (
    check_methods,
    check_no_token,
    check_node_id,
    check_not_importing,
    check_number,
    check_type,
    importing_state,
    printable,
)
from wraft.core._commands.codec import Codec
from wraft.core._commands.defaults import changed_defaults, with_defaults
from wraft.core._commands.methods import Guess, Method, NotOptimistic, commands_of, queries_of
from wraft.core._commands.outcomes import Outcome, command_failure, encode_failure
from wraft.core._concurrency.callbacks import finish, resolve
from wraft.core._concurrency.pace import Pace
from wraft.core._concurrency.threads import Latch, NodeThread, active_gevent, running_loop
from wraft.core._config import DEFAULT_QUOTA
from wraft.core._files.sources import RELEASES
from wraft.core._files.text import read_text
from wraft.core._release.catalog import declare_fingerprint, releases_of
from wraft.core._release.conversion import Converter
from wraft.core._types import (
    GENERATION_BITS,
    MAX_COUNT,
    TOKEN_PREFIX,
    Count,
    FirstNumber,
    Name,
    Release,
    format_bytes,
    term_text,
)
from wraft.core._values.annotations import checked_type, is_array, members_of
from wraft.core._values.coercions import ValueChanged
from wraft.core._values.copying import copy_of
from wraft.core._values.cycles import require_acyclic
from wraft.core._values.hints import field_hints, parameter_hints
from wraft.core._values.isolation import isolated
from wraft.core._values.kinds import ARRAYS, MAPPINGS, HasFields, MappingType, Shape, classes_of
from wraft.core._values.non_finite import may_have_non_finite, to_json
from wraft.core._values.schema import CommandDecoder, SchemaMismatch, StateDecoder
from wraft.core._values.serializer import serializer_of
from wraft.core._values.unstorable import export_json
from wraft.core._wire.messages import Answer

if TYPE_CHECKING:
    from wraft.core._api.clients import ClientPort
    from wraft.core._api.log_tail import DecodedEntry, latest_entries
    from wraft.core._consensus.effects import Proposed
    from wraft.core._driver.clock.clock_check import describe_difference
    from wraft.core._driver.requests.proposals import Proposals, require_proposable
    from wraft.core._driver.state.backups import check_backup, read_backup
    from wraft.core._observability.fault_tolerance import Level, describe_fault_tolerance
    from wraft.core._protection.shared_globals import AliasGuard
    from wraft.core._release.authoring import ReleaseError
    from wraft.core._release.authoring.folder import ReleaseFolders
    from wraft.core._release.authoring.release import Mode, release_state, restore_releases
    from wraft.core._release.rules import check_state
    from wraft.core._state_machine.sessions import SessionCommands, decode_session_commands
else:
    _LAZY = {
        "_driver.state.backups": ["check_backup", "read_backup"],
        "_api.clients": ["ClientPort"],
        "_consensus.effects": ["Proposed"],
        "_driver.clock.clock_check": ["describe_difference"],
        "_driver.requests.proposals": ["Proposals", "require_proposable"],
        "_api.log_tail": ["DecodedEntry", "latest_entries"],
        "_observability.fault_tolerance": ["Level", "describe_fault_tolerance"],
        "_protection.shared_globals": ["AliasGuard"],
        "_release.authoring": ["ReleaseError"],
        "_release.authoring.folder": ["ReleaseFolders"],
        "_release.authoring.release": ["Mode", "release_state", "restore_releases"],
        "_release.rules": ["check_state"],
        "_state_machine.sessions": ["SessionCommands", "decode_session_commands"],
    }

    def __getattr__(name: str) -> object:
        """Import lazily, so that pages and `wraft get` load only what they use."""
        for module, names in _LAZY.items():
            if name in names:
                return getattr(__import__(f"wraft.core.{module}", fromlist=[name]), name)
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
