"""A release of aiortc or aioice that lacks an internal that we use is refused, with the remedy."""

import importlib
import sys

import pytest

MODULE = "wraft.transport.webrtc.native"


def import_error(monkeypatch: pytest.MonkeyPatch) -> str:
    monkeypatch.delitem(sys.modules, MODULE, raising=False)
    with pytest.raises(ImportError, match='Upgrade WRaft, or run: pip install "aiortc==') as raised:
        importlib.import_module(MODULE)
    return str(raised.value)


@pytest.mark.parametrize(
    "removed",
    [
        "aiortc.rtcsctptransport.RTCSctpTransport._update_rto",
        "aiortc.rtcsctptransport.SCTP_RTO_MAX",
        "aioice.stun.Transaction",
    ],
)
def test_a_removed_method_constant_or_class_is_named(
    removed: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    library, *_, name = removed.split(".")
    monkeypatch.delattr(removed)
    message = import_error(monkeypatch)
    assert f"the installed version of {library}," in message
    assert name in message


def test_a_renamed_instance_attribute_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    class Transaction:
        def __init__(self) -> None:
            self.__request = None
            self.__address = None

    monkeypatch.setattr("aioice.stun.Transaction", Transaction)
    assert "has no _Transaction__addr." in import_error(monkeypatch)
