"""Bugs of the number of starts, and of members that run from a clone.

The simulator's profile `clones` finds those that a history shows. Unit tests show the rare ones,
and what the journal stores about starts.
"""

from tests.mutants.planting import Mutant

MUTANTS = (
    Mutant(
        "a start reuses the number of the previous start",
        "test_each_start_has_the_next_number",
        "core/_journal/startup.py",
        "start=before.start + 1",
        "start=max(before.start, 1)",
    ),
    Mutant(
        "a synced record loses the number of starts",
        "test_each_start_has_the_next_number",
        "core/_consensus/extensions/amnesia.py",
        "raft.amnesia.start = incarnation.start",
        "raft.amnesia.start = 0",
    ),
    Mutant(
        "the record of a start lacks the start",
        "test_a_start_is_recorded_before_the_transport_knows_it",
        "core/_journal/startup.py",
        "synced_record(sequence, restored.term, restored.voted_for, incarnation)",
        "synced_record(sequence, restored.term, restored.voted_for, None)",
    ),
    Mutant(
        "a checkpoint loses the number of starts",
        "test_each_start_has_the_next_number",
        "core/_journal/records.py",
        "restored.incarnation = record.incarnation or restored.incarnation\n    return log",
        "pass\n    return log",
    ),
    Mutant(
        "a member runs although its start could not be stored",
        "test_a_member_whose_start_cannot_be_recorded_only_shows_its_state",
        "core/_journal/startup.py",
        "return error",
        "return None",
    ),
    Mutant(
        "the record of a start is not synced",
        "test_a_start_is_recorded_before_the_transport_knows_it",
        "core/_journal/startup.py",
        "await append_and_wait(storage, record)\n    except StorageFailed as error:",
        "await append_and_wait(storage, record, sync=False)\n    except StorageFailed as error:",
    ),
    Mutant(
        "a recovered survivor counts its starts from zero",
        "test_the_survivor_is_newer_than_any_other_copy_of_its_journal",
        "core/recovery.py",
        "start=before.start + _SKIPPED_STARTS,",
        "",
    ),
    Mutant(
        "a superseded clone starts again",
        "test_a_superseded_member_halts_and_cannot_start_again",
        "core/_journal/startup.py",
        "if restored.incarnation.superseded:",
        "if False:",
    ),
    Mutant(
        "a superseded member does not store that it was superseded",
        "test_a_superseded_member_halts_and_cannot_start_again",
        "core/_driver/driver.py",
        "superseded=True",
        "superseded=False",
    ),
    Mutant(
        "a synced record loses the nonces of the latest starts",
        "test_the_nonces_of_earlier_starts_survive_a_restart",
        "core/_consensus/extensions/amnesia.py",
        "nonces=raft.amnesia.nonces,",
        "",
    ),
    Mutant(
        "a journal has only the nonce of the latest start",
        "test_the_nonces_of_earlier_starts_survive_a_restart",
        "core/_journal/startup.py",
        "(*before.nonces, nonce)[-MAX_NONCES:]",
        "(nonce,)",
    ),
    Mutant(
        "two clones with equal random generators have equal nonces",
        "test_clones_have_the_same_number_and_different_nonces",
        "core/_api/node.py",
        "restored, token_hex(8)",
        'restored, f"{int(self._rng.random() * 2**64):016x}"',
    ),
    Mutant(
        "a leader does not notify a member with an outdated memory epoch",
        "test_a_member_in_an_earlier_memory_epoch_may_be_a_clone",
        "core/_consensus/extensions/amnesia.py",
        "clones.send_epoch(raft, peer, known)",
        "pass",
    ),
    Mutant(
        "a member ignores that its leader knows a later memory epoch",
        "test_a_member_that_lacks_a_memory_epoch_is_a_clone",
        "core/_consensus/extensions/clones.py",
        " or message.memory_epoch > epoch",
        "",
    ),
    Mutant(
        "a clone that its leader has detected can start again",
        "test_a_member_that_its_leader_finds_to_be_a_clone_records_it_and_halts",
        "core/_driver/driver.py",
        "except Superseded:",
        "except ZeroDivisionError:",
    ),
    Mutant(
        "a member with other entries instead of the acknowledged ones is no clone",
        "test_a_member_with_another_entry_there_is_a_clone",
        "core/_consensus/extensions/clones.py",
        "log.term_at(message.index) != message.entry_term",
        "log.term_at(message.index) is None",
    ),
    Mutant(
        "a leader does not react when a member lacks acknowledged entries",
        "test_a_member_that_refuses_what_it_acknowledged_may_be_a_clone",
        "core/_consensus/extensions/clones.py",
        "rejection.hint_index < index and term is not None",
        "False",
    ),
    Mutant(
        "a member does not name its memory epoch in reply to a snapshot",
        "test_a_reply_says_how_many_bytes_have_arrived",
        "core/_consensus/snapshots.py",
        "memory_epoch=raft.amnesia.memory_epoch,",
        "",
    ),
    Mutant(
        "a leader ignores the memory epoch of the receiver of a snapshot",
        "test_a_reply_confirms_its_read_round_unless_it_is_of_an_earlier_memory_epoch",
        "core/_consensus/snapshots.py",
        "not amnesia.check_epoch(raft, leadership, sender, progress, message)",
        "False",
    ),
)
