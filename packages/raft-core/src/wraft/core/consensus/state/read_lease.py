"""A leader's read lease: while it holds, reads need no round of heartbeats (thesis, 6.4.1).

Off by default. ``Config.read_lease`` sets its length, and says what it requires of the clocks.

With leases every heartbeat starts a round (``consensus.read_index``), and the leader notes when. A
voter that replies to the round has heard the leader after that time. It then votes for nobody,
itself included, for an election timeout on its own clock. So once a quorum has replied, no other
leader can be elected until ``read_lease`` after the START of the round. When the replies arrived
does not matter.

A voter could break this promise in five cases:

- Leadership transfer: voters vote for the successor although they hear the leader (thesis, 3.10).
  So the first ``TimeoutNow`` ends the lease for the rest of the term: it may arrive late.
- Restart: a voter forgets when it last heard a leader. So it acts as if that was at its start. A
  cluster's only voter need not wait, because no other member can have a lease.
- A newer term without a leader: a voter keeps its promise to the leader of the earlier term. So the
  time counts, and not whether a leader is known (``RaftState.hears_leader``).
- A closed connection to the leader: without leases, voters then wait for a shorter time
  (``consensus.election``).
- A change of voters: the replies count by the configuration in force at the time of the read. An
  entry of this term is committed, so the next leader is elected by this configuration or by the one
  before or after it, and the majorities of both share a voter. That voter can be the candidate
  itself, which has promised nothing if it is the only voter and has just started. Only a leader
  that removes itself can cause this, and a leader that is no voter has no lease.
"""

from collections import deque


class ReadLease:
    """The rounds that can extend the lease of a leader, in one term."""

    __slots__ = ("_ended", "_rounds")

    def __init__(self) -> None:
        self._rounds: deque[tuple[int, float]] = deque()
        """The number and the start of each round that can still count, the oldest first."""
        self._ended = False

    def start_term(self) -> None:
        """This member is leader of a new term."""
        self._rounds.clear()
        self._ended = False

    def start_round(self, number: int, now: float, length: float) -> None:
        """A round starts. Remove those that are older than ``length``, the length of the lease."""
        rounds = self._rounds
        while rounds and now - rounds[0][1] >= length:
            rounds.popleft()
        rounds.append((number, now))

    def end(self) -> None:
        """Another member may win an election from now on, although voters hear this leader."""
        self._ended = True

    def holds(self, now: float, length: float, acknowledged: int) -> bool:
        """Whether the lease holds, if a quorum has replied to the round ``acknowledged``."""
        if self._ended:
            return False
        rounds = self._rounds
        while len(rounds) > 1 and rounds[1][0] <= acknowledged:
            rounds.popleft()
        number, started = rounds[0]
        return number <= acknowledged and now - started < length
