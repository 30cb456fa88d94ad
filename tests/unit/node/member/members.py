"""Members on a network in memory, and the requests that an operator sends them."""

import json
from typing import Any

import pytest

from tests.keyvalue import KeyValue
from wraft.core import Config, RaftError
from wraft.core.memory import MemoryNetwork
from wraft.node import ALL_RIGHTS, Member, NodeError
from wraft.node._errors import RequestFailed, exit_code_of, name_of_error
from wraft.node._member.requests import Request
from wraft.node._service.rights import Caller

KEY = "0123456789abcdef0123456789abcdef"
FAST = Config(heartbeat_interval=0.01, election_timeout=0.1)
OPERATOR = Caller("", "a test", ALL_RIGHTS)


def make_member(key: str = KEY, **options: Any) -> Member[Any]:
    """Make a member that is alone in its network, unless `options` has a transport."""
    options.setdefault("transport", MemoryNetwork().transport())
    return Member(KeyValue(), key, config=FAST, **options)


async def result(member: Member[Any], request: Request[Any]) -> Any:
    response = await request.run(member, OPERATOR)
    return json.loads(response) if isinstance(response, bytes) else response


async def failure(member: Member[Any], request: Request[Any]) -> RequestFailed:
    with pytest.raises((RaftError, NodeError)) as caught:
        await request.run(member, OPERATOR)
    error = caught.value
    return RequestFailed(exit_code_of(error), name_of_error(error), str(error))
