"""Checks the introducer, which connects members over WebRTC."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

import msgspec

from wraft.node.doctor.finding import Finding
from wraft.node.member.network import Network
from wraft.transport.webrtc.signalling import address_with_token, public_address


def examine_introducers(network: Network) -> Iterator[Finding]:
    """Go the way to other members, step by step, through each introducer.

    If there are several, the last finding says which ones work. One is enough.
    """
    if len(network.introducers) == 1:
        yield from _examine_introducer(network.introducers[0], network)
        return
    works: list[str] = []
    for url in network.introducers:
        address = public_address(url)
        last = None
        for last in _examine_introducer(url, network):
            yield msgspec.structs.replace(last, introducer=address)
        if last is not None and not last.is_problem:
            works.append(address)
    yield _summary(works)


def _summary(works: Sequence[str]) -> Finding:
    if not works:
        return Finding("introducer", "None of them works.", "Repair one of them: see above.")
    return Finding("introducer", f"Members can meet through {' and '.join(works)}.")


def _examine_introducer(url: str, network: Network) -> Iterator[Finding]:
    """Go all steps up to the first one that fails. Then the last finding is a problem."""
    try:
        from wraft.node.doctor.connectivity import check_connectivity  # noqa: PLC0415  loads slowly
    except ModuleNotFoundError as error:
        advice = "Install the extra `webrtc` of wraft: see docs/how_to/install.md."
        yield Finding("introducer", f"WebRTC needs {error.name}, which is not installed.", advice)
    else:
        address = address_with_token(url, network.read_token())
        yield from check_connectivity(address, network.ice_servers)
