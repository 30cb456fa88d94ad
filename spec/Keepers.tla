------------------------------ MODULE Keepers ------------------------------
(* Raft with keepers, written from wraft/core/_keeper.py and                *)
(* wraft/core/_consensus/{election,follower,fetching}.py.                   *)
(*                                                                         *)
(* There is no bag of messages. `led[t]` remembers all that the leader of  *)
(* term t ever had, and any node may get any part of that at any time, as  *)
(* an AppendEntries or as an old FetchReply. That covers loss, delay,      *)
(* repetition, batches and partial fetches. Polls, pre-votes and timers    *)
(* only restrict when a step happens, so they are left out.                *)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS Keeper, Member,
          Plan,     \* the sets of voters that the cluster goes through, by joint consensus
          MaxTerm, MaxLen,
          Amnesia,  \* "none"; "lossy": one crash that loses entries; "clone": unnoticed, terms too
          Without   \* the names of rules to leave out, to see the model fail

VARIABLES node, led, crashed, error
vars == <<node, led, crashed, error>>

Node == Keeper \cup Member
Has(rule) == rule \notin Without
Max(a, b) == IF a > b THEN a ELSE b
Min(a, b) == IF a < b THEN a ELSE b

(* An entry has a term and the stage in force: 2i is Plan[i+1], an odd one is joint. *)
TermAt(log, i) == IF i \in 1..Len(log) THEN log[i].term ELSE 0
Last(log)      == TermAt(log, Len(log))
Stage(log)     == IF log = <<>> THEN 0 ELSE log[Len(log)].stage
Halves(log)    == {Plan[(Stage(log) \div 2) + 1], Plan[((Stage(log) + 1) \div 2) + 1]}
Voters(log)    == UNION Halves(log)
IsKept(log)    == Voters(log) \cap Keeper # {}
IsQuorum(log, S) == \A half \in Halves(log) : 2 * Cardinality(half \cap S) > Cardinality(half)
Upto(log, i)   == SubSeq(log, 1, i)
Ahead(a, b)    == Last(a) > Last(b) \/ (Last(a) = Last(b) /\ Len(a) > Len(b))
Conflicts(a, b, i) == \E x \in 1..Min(i, Min(Len(a), Len(b))) : a[x].term # b[x].term
Merge(own, new, j) == IF Conflicts(own, new, j) \/ j > Len(own) THEN Upto(new, j) ELSE own
(* The leader's no-op, or the latest configuration: a change waits until it is committed. *)
Settled(log) == CHOOSE i \in 1..Len(log) : log[i] = log[Len(log)] /\ (i = 1 \/ log[i - 1] # log[i])
TermStart(log) == CHOOSE i \in 1..Len(log) : log[i].term = Last(log) /\ TermAt(log, i - 1) # Last(log)

New == [term |-> 0, log |-> <<>>, commit |-> 0, role |-> "follower", voted |-> FALSE, votes |-> {},
        match |-> [n \in Node |-> 0], goal |-> 0, recovering |-> FALSE]
Follow(s, t) == [s EXCEPT !.term = Max(@, t), !.voted = @ /\ t <= s.term, !.role = "follower",
                          !.votes = {}, !.match = New.match, !.goal = 0]

Init == /\ node = [n \in Node |-> New]
        /\ led = [t \in 1..MaxTerm |-> [log |-> <<>>, commit |-> 0]]
        /\ crashed = FALSE
        /\ error = ""

(* election.may_start_election: a member without a vote may campaign where keepers vote, even recovering. *)
Campaign(m, t) ==
  LET s == node[m]
  IN /\ t > s.term
     /\ \/ IsKept(s.log) /\ m \notin Voters(s.log)
        \/ m \in Voters(s.log) /\ (~s.recovering \/ ~Has("recovering"))
     /\ node' = [node EXCEPT ![m] = [Follow(s, t) EXCEPT !.role = "candidate", !.voted = TRUE,
                                                         !.votes = {m} \cap Voters(s.log)]]
     /\ UNCHANGED <<led, crashed, error>>

(* keeper._vote (rule 1), and election.on_request_vote for a member that is a voter. *)
Vote(v, m) ==
  LET c == node[m]  s == node[v] IN
  /\ c.role = "candidate" /\ v \in Voters(c.log) \ c.votes
  /\ ~Ahead(s.log, c.log) \/ (v \in Keeper /\ ~Has("log_check"))
  /\ IF v \in Keeper THEN c.term > s.term \/ (c.term = s.term /\ ~Has("vote_once"))
     ELSE (c.term > s.term \/ (c.term = s.term /\ ~s.voted)) /\ (~s.recovering \/ ~Has("recovering"))
  /\ node' = [node EXCEPT ![v] = [Follow(s, c.term) EXCEPT !.voted = v \in Member],
                          ![m].votes = @ \cup {v}]
  /\ UNCHANGED <<led, crashed, error>>

Lead(m) ==
  LET s == node[m]  log == Append(s.log, [term |-> s.term, stage |-> Stage(s.log)]) IN
  /\ s.role = "candidate" /\ IsQuorum(s.log, s.votes) /\ Len(s.log) < MaxLen
  /\ node' = [node EXCEPT ![m] = [s EXCEPT !.role = "leader", !.votes = {}, !.log = log]]
  /\ led' = [led EXCEPT ![s.term] = [log |-> log, commit |-> s.commit]]
  /\ error' = IF led[s.term].log # <<>> THEN "two leaders in a term" ELSE error
  /\ UNCHANGED crashed

(* A command, or the next configuration (changes.reconfigure). *)
Propose(m, step) ==
  LET s == node[m]  log == Append(s.log, [term |-> s.term, stage |-> Stage(s.log) + step]) IN
  /\ s.role = "leader" /\ Len(s.log) < MaxLen
  /\ step = 1 => Stage(s.log) < 2 * (Len(Plan) - 1) /\ s.commit >= Settled(s.log)
  /\ node' = [node EXCEPT ![m].log = log]
  /\ led' = [led EXCEPT ![s.term].log = log]
  /\ UNCHANGED <<crashed, error>>

(* keeper._append and follower.on_append_entries, up to entry j. With c = j it is also a snapshot. *)
Replicate(n, t, j, c) ==
  LET s == node[n]
      new == [Follow(s, t) EXCEPT !.log = Merge(s.log, led[t].log, j), !.commit = Max(@, Min(c, j))]
      counts(m) == node[m].role = "leader" /\ node[m].term = t /\ (~s.recovering \/ node[m].goal > 0)
  IN /\ t >= s.term /\ ~(s.role = "leader" /\ s.term = t)
     /\ node' = [x \in Node |-> IF x = n THEN new
                                ELSE IF counts(x) THEN [node[x] EXCEPT !.match[n] = Max(@, j)] ELSE node[x]]
     /\ error' = IF Conflicts(s.log, led[t].log, Min(j, s.commit)) THEN "a leader replaces a committed entry" ELSE error
     /\ UNCHANGED <<led, crashed>>

(* replication.advance_commit, and amnesia.finish_own_recovery. *)
Commit(m, i) ==
  LET s == node[m] IN
  /\ s.role = "leader" /\ i \in (s.commit + 1)..Len(s.log)
  /\ s.log[i].term = s.term \/ ~Has("own_term")
  /\ IsQuorum(s.log, {m} \cup {n \in Node : s.match[n] >= i})
  /\ node' = [node EXCEPT ![m].commit = i, ![m].recovering = FALSE]
  /\ led' = [led EXCEPT ![s.term].commit = i]
  /\ UNCHANGED <<crashed, error>>

(* fetching.on_fetch_reply: the reply r has entries up to j (0: a poll), or a snapshot of them.  *)
(* It also covers fetching._take_download: a signed log is a prefix of some leader's log.        *)
Fetch(m, r, j, isSnapshot) ==
  LET old == node[m]
      t == IF Has("take_term") THEN r.term ELSE 0
      s == IF t > old.term \/ old.role = "leader" THEN Follow(old, t) ELSE old
      usable == Len(r.log) >= s.commit /\ ~Conflicts(s.log, r.log, s.commit)
      takes == j > 0 /\ (usable \/ ~Has("lacks_committed")) /\ (Ahead(r.log, s.log) \/ ~Has("ahead"))
      rule6 == Has("rule6") /\ ~isSnapshot /\ Conflicts(s.log, r.log, j) /\ Last(r.log) < s.term
      gaveUp == IF rule6 THEN Follow(s, s.term + 1) ELSE IF Has("give_up") THEN Follow(s, 0) ELSE s
      took == IF ~takes THEN s
              ELSE [gaveUp EXCEPT !.log = Merge(s.log, r.log, j), !.commit = Max(@, Min(r.commit, j))]
      sameEnd == TermAt(took.log, Len(r.log)) = Last(r.log)
  IN /\ isSnapshot => j \in 1..r.commit
     /\ took.term <= MaxTerm + 1
     /\ node' = [node EXCEPT ![m] = [took EXCEPT !.commit = IF sameEnd THEN Max(@, r.commit) ELSE @]]
     /\ error' = IF Conflicts(s.log, r.log, Min(s.commit, r.commit)) THEN "Diverged among honest keepers"
                 ELSE IF takes /\ Conflicts(s.log, r.log, Min(j, s.commit)) THEN "a fetch replaces a committed entry"
                 ELSE error
     /\ UNCHANGED <<led, crashed>>

Replies == {[term |-> node[k].term, log |-> node[k].log, commit |-> node[k].commit] : k \in Keeper}
           \cup UNION {{[term |-> t, log |-> Upto(led[t].log, p), commit |-> Min(p, c)] :
                         p \in 1..Len(led[t].log), c \in {0, led[t].commit}} : t \in 1..MaxTerm}

(* keepers.is_untrusted: a server that the configuration does not name claims that i is committed. *)
Impostor(m, i) ==
  /\ ~Has("named") /\ node[m].role # "leader" /\ i \in (node[m].commit + 1)..Len(node[m].log)
  /\ node' = [node EXCEPT ![m].commit = i]
  /\ UNCHANGED <<led, crashed, error>>

(* follower.on_forward_reply: a commit index that relies on what n has acknowledged. *)
ForwardReply(m, n, c) ==
  LET s == node[n]  i == Min(c, Len(s.log)) IN
  /\ node[m].role = "leader" /\ c <= Min(node[m].commit, node[m].match[n])
  /\ s.term = node[m].term /\ s.role = "follower" /\ ~s.recovering /\ i > s.commit
  /\ ~IsKept(s.log) \/ TermAt(s.log, i) = s.term \/ ~Has("forward_guard")
  /\ node' = [node EXCEPT ![n].commit = i]
  /\ UNCHANGED <<led, crashed, error>>

Crash(m, i) ==
  /\ Amnesia = "lossy" /\ ~crashed /\ crashed' = TRUE /\ i < Len(node[m].log)
  /\ node' = [node EXCEPT ![m] = [Follow(@, 0) EXCEPT !.log = Upto(@, i), !.commit = Min(@, i), !.recovering = TRUE]]
  /\ UNCHANGED <<led, error>>

(* amnesia.check_epoch, then amnesia.finish_recovery. *)
Recover(m, n) ==
  LET s == node[m] IN
  /\ s.role = "leader" /\ m # n /\ node[n].recovering /\ node[n].term = s.term
  /\ \/ s.goal = 0 /\ node' = [node EXCEPT ![m].match[n] = 0, ![m].goal = Max(s.commit, TermStart(s.log))]
     \/ s.goal > 0 /\ s.match[n] >= s.goal /\ node' = [node EXCEPT ![m].goal = 0, ![n].recovering = FALSE]
  /\ UNCHANGED <<led, crashed, error>>

(* An empty storage under the same id; fetches make any older copy of it. Also a mutant of rule 3. *)
Forget(n) ==
  /\ IF n \in Keeper THEN ~Has("new_id") ELSE Amnesia = "clone"
  /\ node' = [node EXCEPT ![n] = New]
  /\ UNCHANGED <<led, crashed, error>>

Next ==
  \/ \E m \in Member :
       \/ \E t \in 1..MaxTerm : Campaign(m, t)
       \/ \E v \in Node : Vote(v, m)
       \/ Lead(m) \/ Propose(m, 0) \/ Propose(m, 1)
       \/ \E i \in 0..MaxLen : Commit(m, i) \/ Crash(m, i) \/ Impostor(m, i)
       \/ \E r \in Replies : \E j \in 0..Len(r.log), snap \in BOOLEAN : Fetch(m, r, j, snap)
       \/ \E n \in Member \ {m} : Recover(m, n) \/ \E c \in 1..MaxLen : ForwardReply(m, n, c)
  \/ \E n \in Node :
       \/ Forget(n)
       \/ \E t \in 1..MaxTerm : \E j \in 1..Len(led[t].log), c \in {0, led[t].commit} : Replicate(n, t, j, c)

Spec == Init /\ [][Next]_vars

----------------------------------------------------------------------------
ElectionSafetyAndNoFalseAlarm == error = ""
LogMatching == \A n \in Node : LET log == node[n].log IN
                 log # <<>> => Len(log) <= Len(led[Last(log)].log) /\ log = Upto(led[Last(log)].log, Len(log))
Agree(a, b) == ~Conflicts(a.log, b.log, Min(a.commit, b.commit))
LeaderCompleteness == \A t, u \in 1..MaxTerm : t < u /\ led[u].log # <<>> =>
                        Len(led[u].log) >= led[t].commit /\ ~Conflicts(led[t].log, led[u].log, led[t].commit)
StateMachineSafety == \A n \in Node : /\ \A t \in 1..MaxTerm : Agree(node[n], led[t])
                                      /\ node[n].commit = 0 \/ \E t \in 1..MaxTerm : led[t].commit >= node[n].commit

Kept == <<Keeper>>
Handover == <<Member, Keeper>>
=============================================================================
