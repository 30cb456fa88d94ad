"""Bugs of the marks, which record what commands did; see `known_bugs`."""

from tests.mutants.core.known_bugs import Bug

_LOST = ("acknowledged or refused", "progress")
_UPGRADES = "upgrades"

UPGRADE_BUGS = (
    Bug(
        "a member ignores the failures in a mark",
        "_check_failures",
        "if is_known and ",
        "if False and ",
        _LOST,
        _UPGRADES,
    ),
    Bug(
        "a member ignores the digest in a mark",
        "check_digest",
        "if own == mark.digest:",
        "if True:",
        _LOST,
        _UPGRADES,
    ),
    Bug(
        "a member trusts its own replay of another runtime's unmarked commands",
        "on_noop",
        "self.suspect_since = self.suspect_since or entry.index",
        "pass",
        _LOST,
        _UPGRADES,
        first_seed=75,
    ),
    Bug(
        "a member reports its results before the leader agrees",
        "on_applied",
        "if not is_routine and not self._may_report(entry, first, outcomes):",
        "if False:",
        _LOST,
        _UPGRADES,
    ),
    Bug(
        "a member serves a read although a command has failed only there",
        "on_reads",
        "(evidence.failures and not self._health.vouches)",
        "False",
        _LOST,
        _UPGRADES,
    ),
    Bug(
        "a queue trusts the outcomes of its own replay",
        "_are_final",
        "return are_final",
        "return True",
        _LOST,
        _UPGRADES,
    ),
    Bug(
        "a member that differs never asks for a peer's state",
        "due",
        "self._corruption.fetch(peers, self._attempts)",
        "pass",
        _LOST,
        _UPGRADES,
    ),
    Bug(
        "a member is in doubt after any change of leader",
        "note_runtime",
        "author.runtime != own and ",
        "",
        ("no false alarm", "progress"),
        _UPGRADES,
    ),
    Bug(
        "a leader marks no digest before it stops",
        "is_term_closed",
        "return self._marks.is_complete and ",
        "return True or ",
        ("no false alarm",),
        "clean-upgrades",
    ),
    Bug(
        "a leader with another runtime is the author before its first mark",
        "on_noop",
        "Author(None) if is_pending else mark.author",
        "mark.author",
        (),
        shown_by="test_a_leader_that_never_marked_raises_no_doubt_in_the_earlier_runtime",
    ),
    Bug(
        "a member takes the values in a snapshot for those of its own runtime",
        "last_foreign_to",
        "self.undecided_runtimes or ",
        "",
        (),
        shown_by="test_installing_the_leaders_library_does_not_confirm_the_values_in_a_snapshot",
    ),
    Bug(
        "a leader marks another runtime's values without their digest",
        "_append",
        "if foreign > self._marked and ",
        "if False and ",
        (),
        shown_by="test_values_that_a_leader_serves_from_its_earlier_library_survive_its_crash",
    ),
    Bug(
        "a member without a leader takes a snapshot of values that await their author",
        "_is_foreign",
        " or evidence.awaits_author",
        "",
        (),
        shown_by="test_a_member_without_a_leader_keeps_the_log_of_unconfirmed_values",
    ),
    Bug(
        "a member keeps the commands of two runtimes in its log",
        "on_runtime_change",
        "self._take_at(index, keeps_trailing=False)",
        "pass",
        (),
        shown_by="test_members_that_missed_a_change_of_library_replay_with_each_library_in_turn",
    ),
    Bug(
        "a change of runtime stores a failure that no mark has recorded",
        "on_runtime_change",
        " or evidence.failures",
        "",
        (),
        shown_by="test_a_failure_that_the_next_leader_overrules_does_not_replace_the_log",
    ),
    Bug(
        "a deposed leader stops before its successor has its state",
        "is_term_closed",
        "may_elect and ",
        "False and ",
        (),
        shown_by="test_a_deposed_leader_stops_only_once_its_successor_has_its_last_commands",
    ),
    *(
        Bug(
            name,
            function,
            right,
            wrong,
            (),
            shown_by="test_a_busy_follower_with_another_library_stores_a_confirmed_snapshot",
        )
        for name, function, right, wrong in (
            (
                "a follower stores unconfirmed values",
                "is_provisional",
                "return ",
                "return False and ",
            ),
            ("a held snapshot is stored before its mark", "_release", "< held.changed", "< 0"),
            (
                "a postponed snapshot asks for no round",
                "_postpone",
                "self._ask_for_round()",
                "pass",
            ),
        )
    ),
)
