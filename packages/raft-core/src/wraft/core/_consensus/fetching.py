"""Fetching: a member without a leader catches up from the keepers (`keepers`).

A member that hears from no leader *polls* the connected keepers. If one has a more up-to-date log,
the member fetches it. If a majority of them also hear from no leader, it starts an ordinary
election. A member can therefore make progress even if no other member is running.

Fetching is safe for any member, including a voter (`docs/explanation/keepers.md` has the proof):

- It accepts entries only from a log that is more up to date than its own, and adopts the term with
  them. Such a log has every entry that this member's acknowledgements could commit.
- It never removes an entry in a term whose leader may rely on it: it moves to the next term.
- A member that knows a leader fetches nothing. A candidate that accepts entries withdraws.

Entries and chunks are signed by members, and the transport verifies them. The rest of a reply is
unsigned, and is trusted only if the member's configuration names the keeper as a voter. The log of
any other keeper is *downloaded* separately, until a signed configuration in it names that keeper.
"""

from collections.abc import Sequence
from typing import Final

from wraft.core._consensus import election, follower, snapshots
from wraft.core._consensus.configuration import decode_configuration
from wraft.core._consensus.extension_state import Download, Poll
from wraft.core._consensus.extensions import keepers
from wraft.core._consensus.log import IncomingSnapshot, Log
from wraft.core._consensus.membership.other_clusters import is_separate
from wraft.core._consensus.quorum import is_quorum
from wraft.core._consensus.state import IDLE_EXTRA_TIMEOUTS, RaftState
from wraft.core._types import (
    CONFIGURATION,
    Entry,
    NodeId,
    Term,
    generation_of,
    is_keeper,
    is_plausible_term,
)
from wraft.core._wire.messages import NO_HEADER, FetchLog, FetchReply, InstallSnapshot

_ROLLED_BACK: Final = "it has lost committed entries, perhaps in a restore: they will be resent"


def on_election_timeout(raft: RaftState) -> None:
    """Poll the keepers. If keepers vote, their replies start the election."""
    if raft.configuration.keepers:
        if raft.leader is not None:
            raft.become_follower(raft.term, None)
        raft.reset_election_timer()
    else:
        election.on_election_timeout(raft)
        if raft.now >= raft.election_deadline:
            raft.reset_election_timer()
    poll(raft)


def on_peers_changed(raft: RaftState) -> None:
    """Record which of the connected peers are keepers, and poll if one of them is new."""
    earlier = raft.keepers.connected
    raft.keepers.connected = tuple(sorted(filter(is_keeper, raft.connected)))
    for gone in raft.keepers.downloads.keys() - raft.connected:
        del raft.keepers.downloads[gone]
    raft.keepers.exhausted &= raft.connected
    new = tuple(keeper for keeper in raft.keepers.connected if keeper not in earlier)
    # With no other keeper to choose from, asking for entries immediately saves a round trip.
    is_only_source = len(new) == 1 and raft.configuration.all_voters <= set(new)
    limit = raft.config.max_append_bytes if is_only_source else 0
    if raft.configuration.keepers.intersection(new):
        poll(raft, limit)
    elif new and raft.leader is None:  # A new poll would let any server disturb an election.
        raft.send(new, FetchLog(after=raft.commit_index, limit=limit))


def poll(raft: RaftState, limit: int = 0) -> None:
    """Ask all connected keepers where their logs end, unless there is a leader.

    This happens in any configuration, because the member may have missed the keepers being added.
    """
    if raft.keepers.connected and raft.leader is None:
        earlier, raft.keepers.poll = raft.keepers.poll, Poll()
        # A slow fetch outlasts a poll, and switching keepers would restart the snapshot.
        if (
            earlier is not None
            and earlier.source in raft.keepers.connected
            and raft.now - earlier.advanced_at < raft.config.storage_timeout
        ):
            raft.keepers.poll = Poll(earlier.source, advanced_at=earlier.advanced_at)
        raft.send(raft.keepers.connected, FetchLog(after=raft.commit_index, limit=limit))


def on_fetch_reply(raft: RaftState, keeper: NodeId, reply: FetchReply) -> None:
    """Accept what this member lacks from a keeper, and then ask for more or campaign.

    :raises Diverged: the keeper has a conflicting history
    """
    if not is_keeper(keeper) or is_separate(raft, keeper) or not _is_valid(raft, reply):
        return
    if raft.term and reply.term and generation_of(reply.term) != generation_of(raft.term):
        _on_other_generation(raft, keeper, reply)
    elif keepers.is_untrusted(raft, keeper):
        _on_untrusted_reply(raft, keeper, reply)
    else:
        _on_voter_reply(raft, keeper, reply)


def _on_voter_reply(raft: RaftState, keeper: NodeId, reply: FetchReply) -> None:
    is_usable = not _lacks_committed(raft, keeper, reply)
    current = raft.keepers.poll
    if current is None or raft.leader is not None:
        return
    if reply.term > raft.term:
        raft.become_follower(reply.term, None)
    next_request = None
    if is_usable and _is_ahead(raft, reply) and current.source in (None, keeper):
        next_request = _take(raft, keeper, reply)
    if raft.log.term_at(reply.last_index) == reply.last_term:
        raft.commit_index = max(raft.commit_index, reply.commit_index)
    if is_usable and _is_ahead(raft, reply):
        if next_request is not None and current.request in (None, reply.request):
            if current.source is None or not reply.request.is_poll:
                current.advanced_at = raft.now
            current.source = keeper
            current.request = next_request
            raft.send((keeper,), next_request)
            raft.reset_election_timer()
        return
    if keeper == current.source:
        current.source = current.request = None
        others = sorted(set(raft.keepers.connected) - current.leaderless - {keeper})
        if others:  # Their replies were of no use while this one was ahead.
            raft.send(tuple(others), FetchLog(after=raft.commit_index))
    _count_poll_reply(raft, current, keeper, reply)


def _on_other_generation(raft: RaftState, keeper: NodeId, reply: FetchReply) -> None:
    """Learn of a forced recovery from a keeper, since the survivor may never reach this member.

    The recovery removed all other members. Any signed entry or chunk proves it, because the
    signature covers the generation.
    """
    if reply.term < raft.term or raft.leader is not None:
        return
    if reply.entries or reply.chunk is not None:
        raft.removed = raft.removed_by_recovery = True
        raft.become_follower(raft.term, None)
    elif reply.request.is_poll:
        raft.send((keeper,), FetchLog(after=0, limit=1))  # Any one entry or chunk will do.


def _is_valid(raft: RaftState, reply: FetchReply) -> bool:
    entries, chunk = reply.entries, reply.chunk
    return (
        is_plausible_term(reply.term, raft.term)
        and reply.last_term <= reply.term
        and reply.commit_index <= reply.last_index
        and follower.are_valid(entries, reply.request.after, reply.after_term or 0, reply.last_term)
        and (chunk is None or chunk.last_term <= reply.last_term)
        and (chunk is None or chunk.last_index <= reply.commit_index)
    )


def _is_ahead(raft: RaftState, reply: FetchReply) -> bool:
    """Whether the keeper's log is more up to date than this member's (paper, 5.4.1)."""
    return (reply.last_term, reply.last_index) > (raft.log.last_term, raft.log.last_index)


def _lacks_committed(raft: RaftState, keeper: NodeId, reply: FetchReply) -> bool:
    """Whether the keeper's log lacks an entry that this member knows to be committed.

    Such a log can still be ahead of this member's, with entries that no leader will commit (paper,
    figure 8).

    :raises Diverged: the keeper has committed a conflicting entry
    """
    known = [
        (reply.request.after, reply.after_term),
        (reply.commit_index, reply.commit_term),
        (reply.last_index, reply.last_term),
        *((entry.index, entry.term) for entry in reply.entries),
    ]
    conflicts = [
        index
        for index, term in known
        if term is not None and keepers.replaces_committed(raft, index, term)
    ]
    # A leader of this term or a later one has all that this member has committed (paper, 5.4.3).
    if conflicts and (min(conflicts) <= reply.commit_index or reply.last_term >= raft.term):
        raise keepers.diverged(keeper, min(conflicts))
    return bool(conflicts) or reply.last_index < raft.commit_index


def _take(raft: RaftState, keeper: NodeId, reply: FetchReply) -> FetchLog | None:
    """Accept the entries or the chunk in a reply. Return the request for what follows."""
    log = raft.log
    after = reply.request.after
    limit = raft.config.max_append_bytes
    if reply.chunk is not None:
        return _take_chunk(raft, keeper, reply.chunk)
    if reply.entries and reply.after_term is not None and log.term_at(after) == reply.after_term:
        raft.become_follower(raft.term, None)
        _merge(raft, reply.entries, reply.last_term)
        after += len(reply.entries)
        raft.commit_index = max(raft.commit_index, min(reply.commit_index, after))
        return FetchLog(after=after, limit=limit)
    return FetchLog(after=raft.commit_index, limit=limit, offset=raft.incoming_offset)


def _merge(raft: RaftState, entries: Sequence[Entry], last_term: Term) -> None:
    """Merge entries from a log that ends in `last_term`.

    The entries that they replace may have come from the leader of a later term, which would mistake
    this member for a clone (`clones`). The member therefore leaves that term.
    """
    if follower.merge(raft, entries) and last_term < raft.term:
        raft.become_follower(raft.term + 1, None)


def _take_chunk(raft: RaftState, keeper: NodeId, chunk: InstallSnapshot) -> FetchLog | None:
    index = chunk.last_index
    if index <= raft.commit_index or raft.log.term_at(index) == chunk.last_term:
        raft.commit_index = max(raft.commit_index, index)
    elif snapshot := snapshots.collect(raft, keeper, chunk):
        raft.install(snapshot)
        raft.become_follower(raft.term, None)
    elif chunk.digest == raft.unreadable_digest:
        return None
    return FetchLog(
        after=raft.commit_index, limit=raft.config.max_append_bytes, offset=raft.incoming_offset
    )


def _count_poll_reply(raft: RaftState, current: Poll, keeper: NodeId, reply: FetchReply) -> None:
    """Count a keeper that is not ahead. Campaign if a majority hears no leader."""
    configuration = raft.configuration
    if keeper not in configuration.keepers:
        return
    if _has_lost_entries(raft, reply):
        current.lacking.add(keeper)
        if not is_quorum(configuration, configuration.all_voters - current.lacking):
            raft.incompatible.append((keeper, _ROLLED_BACK))
    extra_timeouts = IDLE_EXTRA_TIMEOUTS if reply.leader_is_idle else 0
    timeout = (1 + extra_timeouts) * raft.config.election_timeout
    if reply.leader_silence is None or reply.leader_silence >= 1000 * timeout:
        current.leaderless.add(keeper)
    elif reply.leader_is_idle:
        _poll_again_after(raft, timeout - reply.leader_silence / 1000)
    # Voters that are not keepers answer a pre-vote only if they have no leader.
    other_voters = configuration.all_voters - configuration.keepers
    if is_quorum(configuration, other_voters | current.leaderless):
        raft.keepers.poll = None
        # The reply of the only voter says all that a pre-vote would.
        would_win = configuration.all_voters == {keeper} and not _is_ahead(raft, reply)
        election.on_election_timeout(raft, pre_vote=not would_win)


def _poll_again_after(raft: RaftState, seconds: float) -> None:
    """Bring the next poll forward, if a keeper is about to time out on an idle leader.

    Members get only every other idle heartbeat, so they can time out just before the keepers do.
    """
    timeout = raft.config.election_timeout
    if seconds < timeout:
        due = raft.now + seconds + timeout * raft.rng.random()
        raft.election_deadline = min(raft.election_deadline, due)


def _has_lost_entries(raft: RaftState, reply: FetchReply) -> bool:
    """Whether a keeper lacks an entry that a majority of the current voters had before the poll.

    After a joint configuration the new voters may have committed it alone.
    """
    committed = reply.request.after
    return (
        (reply.request.is_poll or len(raft.configuration.all_voters) == 1)
        and reply.last_index < committed
        and raft.configuration_index <= committed <= raft.commit_index
        and not raft.configuration.is_joint
    )


# --- keepers that the configuration does not name -------------------------------------------------


def _on_untrusted_reply(raft: RaftState, keeper: NodeId, reply: FetchReply) -> None:
    """Continue the download from this keeper. Adopt it once it proves that the keeper votes.

    Each keeper has its own download, so one that stalls delays no other.
    """
    if raft.leader is not None:
        return
    if not _is_ahead(raft, reply):
        raft.keepers.exhausted.add(keeper)
        return
    raft.keepers.exhausted.discard(keeper)
    downloads, committed = raft.keepers.downloads, raft.commit_index
    download, header = downloads.get(keeper), raft.headers.get(keeper, NO_HEADER)
    if download is None or (download.commit_index, download.header) != (committed, header):
        start = Log(base_index=committed, base_term=raft.log.term_at(committed) or 0)
        download = downloads[keeper] = Download(commit_index=committed, header=header, log=start)
    if not reply.request.is_poll:
        if reply.request != _next_request(raft, download):
            return  # A poll has repeated the request.
        if not _extend(raft, keeper, download, reply):
            del downloads[keeper]  # The keeper's log has changed. The next poll starts again.
            return
    log = download.log
    end = (log.last_term, log.last_index)
    if keeper in download.voters and end > (raft.log.last_term, raft.log.last_index):
        _take_download(raft, download, reply.term)
        if raft.configuration.all_voters == {keeper} and not _is_ahead(raft, reply):
            _on_voter_reply(raft, keeper, reply)  # It already answers the new poll.
    elif (reply.last_term, reply.last_index) > end:
        raft.send((keeper,), _next_request(raft, download))
    else:
        raft.keepers.exhausted.add(keeper)


def _next_request(raft: RaftState, download: Download) -> FetchLog:
    offset = 0 if download.incoming is None else download.incoming.offset
    return FetchLog(
        after=download.log.last_index, limit=raft.config.max_append_bytes, offset=offset
    )


def _extend(raft: RaftState, keeper: NodeId, download: Download, reply: FetchReply) -> bool:
    """Add the entries or the chunk in a reply. Return False if they do not continue the log."""
    chunk = reply.chunk
    if chunk is None:
        if not reply.entries or reply.after_term != download.log.last_term:
            return False
        download.log.append(reply.entries)
        for entry in reply.entries:
            if entry.kind == CONFIGURATION:
                download.voters = decode_configuration(entry.data).all_voters
        return True
    if chunk.last_index <= download.log.last_index or chunk.digest == raft.unreadable_digest:
        return False
    if download.incoming is None or not download.incoming.includes(chunk):
        download.incoming = IncomingSnapshot(chunk)
    download.incoming.add(chunk)
    if download.incoming.is_complete:
        snapshot = snapshots.decode(raft, keeper, download.incoming)
        if snapshot is None:
            return False
        download.log = Log(base_index=snapshot.index, base_term=snapshot.term)
        download.snapshot = snapshot
        download.incoming = None
        download.voters = snapshot.configuration.all_voters
    return True


def _take_download(raft: RaftState, download: Download, term: Term) -> None:
    """Adopt the signed log. It names the keeper, so adopt its `term` too, and poll it again."""
    log = download.log
    snapshot = download.snapshot
    raft.survivor = download.header.survivor
    if snapshot is not None and raft.log.term_at(snapshot.index) != snapshot.term:
        raft.install(snapshot)
    raft.become_follower(max(raft.term, log.last_term, term), None)
    _merge(raft, log.slice(log.first_index, log.last_index + 1), log.last_term)
    raft.keepers.downloads.clear()
    poll(raft)
