"""The steps that carry out an experiment and check its outcome. `Person` has the simple ones."""

from collections.abc import Awaitable, Callable

from tests.product.person import Person
from tests.product.steps import editing, overview, rights

STEPS: dict[str, Callable[[Person, int], Awaitable[None]]] = {
    "twice": editing.undo_twice,
    "move": editing.move_above_deleted_item,
    "cram": editing.fill_and_delete,
    "overview": overview.look_for_waiting_changes,
    "discard": overview.delete_list,
    "note": rights.save_personal_link,
    "return": rights.open_personal_link,
    "forge": rights.reuse_old_secret,
    "rule": rights.act_as_former_owner,
    "evict": rights.free_slot,
}
