"""The replicated list and its commands. Runs on any Python, in a page or not."""

from msgspec import Struct

from wraft.core import NEW_ID, Refused, command

MAX_ID_LENGTH = 32
MAX_NAME_LENGTH = 50
MAX_TITLE_LENGTH = 500

DELETED = "Not saved: somebody else has deleted this."
CHANGED = "Not saved: somebody else has changed this"

# The blanks of str.strip() depend on the Python version, and members may run different ones. This
# list is the same for all: JavaScript's white space and Unicode's White_Space.
_BLANKS = (
    "\t\n\v\f\r \x85\xa0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a"
    "\u2028\u2029\u202f\u205f\u3000\ufeff"
)


class Changed(Refused):
    """Somebody else has changed the item, or the list's name, first."""


class Todo(Struct, frozen=True):
    """An item. Its id is its key in `TodoState.todos`."""

    title: str
    completed: bool = False


class TodoState(Struct):
    """The items by id, in their order, and the name of the list.

    A command for an item that is gone does nothing. It is refused only if a text would be lost.
    A command for many items names them, because it may arrive long after its sender saw the list.
    A refusal would roll back all of them, so a separate command reports those that were spared.
    """

    todos: dict[str, Todo] = {}
    name: str = ""

    @command
    def add(self, title: str, id: str = NEW_ID) -> None:
        """Append an item, unless the list has its id."""
        self.todos.setdefault(_checked_id(id), Todo(_checked(title)))

    @command
    def retitle(self, id: str, title: str, old: str | None = None) -> None:
        """Change a title, unless it is no longer `old`. None: whatever it is."""
        title = _checked(title)
        todo = self.todos.get(id)
        if todo is None:
            raise Refused(DELETED)
        if old is not None and todo.title not in {old, title}:
            raise Changed(CHANGED)
        self.todos[id] = Todo(title, todo.completed)

    @command
    def set_completed(self, id: str, completed: bool, *, must_exist: bool = False) -> None:
        """Mark an item as completed or active. A missing one is refused only if it `must_exist`."""
        if id in self.todos:
            self.todos[id] = Todo(self.todos[id].title, completed)
        elif must_exist:
            raise Refused(DELETED)

    @command
    def mark_all(self, seen: dict[str, Todo], completed: bool) -> None:
        """Mark these items as completed or active, except those that have changed since."""
        for id, todo in seen.items():
            if self.todos.get(id) == todo:
                self.todos[id] = Todo(todo.title, completed)

    @command
    def check_marked(self, seen: dict[str, Todo], completed: bool) -> None:
        """Refuse if `mark_all` has spared any of these items."""
        if any(id in self.todos and self.todos[id].completed != completed for id in seen):
            raise Changed(CHANGED)

    @command
    def remove(self, id: str, old: str | None = None) -> None:
        """Remove an item. Refuse if its title is no longer `old`. None: whatever it is."""
        if id in self.todos:
            if old not in {None, self.todos[id].title}:
                raise Changed(CHANGED)
            del self.todos[id]

    @command
    def remove_all(self, seen: dict[str, Todo]) -> None:
        """Remove these items, except those that have changed since."""
        self.todos = {id: todo for id, todo in self.todos.items() if seen.get(id) != todo}

    @command
    def check_removed(self, seen: dict[str, Todo]) -> None:
        """Refuse if `remove_all` has spared any of these items."""
        if any(id in self.todos for id in seen):
            raise Changed(CHANGED)

    @command
    def move(self, id: str, before: str | None, above: list[str] | None = None) -> None:
        """Put an item before another one, or at the end if that is None.

        If `before` is gone, the item follows the first of `above` that is left, or else goes to the
        top. Without `above`, it goes to the end.
        """
        if id in self.todos and id != before:
            order = [other for other in self.todos if other != id]
            if before not in self.todos:
                before = _successor(_successors(order), above)
            order.insert(len(order) if before is None else order.index(before), id)
            self.todos = {other: self.todos[other] for other in order}

    @command
    def restore(
        self,
        todos: dict[str, Todo],
        before: dict[str, str],
        above: dict[str, list[str]] | None = None,
    ) -> None:
        """Add removed items again, each before the item that `before` names, or else at the end.

        If that item is gone, its entry in `above` gives the place, as in `move`.
        """
        groups: dict[str | None, dict[str, Todo]] = {}
        successors = _successors(list(self.todos)) if above else {}
        for id, todo in todos.items():
            if id not in self.todos:
                successor = before.get(id)
                if successor is not None and successor not in self.todos:
                    successor = _successor(successors, above.get(successor) if above else None)
                group = groups.setdefault(successor, {})
                group[_checked_id(id)] = Todo(_checked(todo.title), todo.completed)
        last = groups.pop(None, {})
        if groups:  # Appending alone must not take longer the longer the list is.
            merged: dict[str, Todo] = {}
            for id, todo in self.todos.items():
                merged.update(groups.get(id, ()))
                merged[id] = todo
            self.todos = merged
        self.todos.update(last)

    @command
    def rename(self, name: str, old: str | None = None) -> None:
        """Name the list, unless its name is no longer `old`. "" removes its name."""
        if len(trim(name)) > MAX_NAME_LENGTH:
            raise Refused(f"A name has at most {MAX_NAME_LENGTH} characters.")
        if old is not None and self.name not in {old, trim(name)}:
            raise Changed(CHANGED)
        self.name = trim(name)


def _successors(order: list[str]) -> dict[str | None, str | None]:
    """Map each id to the next one. None stands for both ends of the list."""
    return dict(zip([None, *order], [*order, None], strict=True))


def _successor(successors: dict[str | None, str | None], above: list[str] | None) -> str | None:
    if above is None:
        return None
    return successors[next((id for id in above if id in successors), None)]


def trim(text: str) -> str:
    """Remove the blanks around a text."""
    return text.strip(_BLANKS)


def too_long(title: str) -> str:
    """Return an error message if a title is too long, else ""."""
    length = len(trim(title))
    if length <= MAX_TITLE_LENGTH:
        return ""
    # i18n
    return f"A title has at most {MAX_TITLE_LENGTH} characters; this one has {length}."


def _checked_id(id: str) -> str:
    if not 0 < len(id) <= MAX_ID_LENGTH:
        raise Refused(f"An id has 1 to {MAX_ID_LENGTH} characters.")
    return id


def _checked(title: str) -> str:
    if not trim(title):
        raise Refused("A title cannot be empty.")
    if error := too_long(title):
        raise Refused(error)
    return trim(title)
