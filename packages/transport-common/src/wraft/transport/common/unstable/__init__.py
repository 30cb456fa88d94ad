"""Unstable: what WRaft's other packages need from this one. It may change in any release."""

from wraft.transport.common._client_token import (
    TOKEN_ID,
    Admission,
    ClientToken,
    Verdict,
    Verifier,
    new_token,
)
from wraft.transport.common._cluster_key import (
    LINK_QUERY,
    VIEW_SECRET_BYTES,
    durability_of,
    is_key,
    key_bytes,
    kind_of,
    parse_invitation,
    parse_keys,
    room_id,
    unescape,
)
from wraft.transport.common._decoding import MAX_COUNT, Count, is_too_deep
from wraft.transport.common._events import Callbacks
from wraft.transport.common._member_id import (
    NAME_DESCRIPTION,
    MemberId,
    is_member_id,
    is_member_name,
    name_of,
)
from wraft.transport.common._redaction import safe_repr
from wraft.transport.common._settings import IceServer, ice_url_kind
