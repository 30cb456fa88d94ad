# Written by `wraft release`. Commit this file and do not edit it: stored data depends on it.
# ruff: noqa
# ruff: noqa: PGH004
# fmt: off
# isort: skip_file
# mypy: ignore-errors
from msgspec import Struct
from wraft.core import NEW_ID
from wraft.core import Refused
from wraft.core import command
MAX_ID_LENGTH = 32
MAX_NAME_LENGTH = 50
MAX_TITLE_LENGTH = 500
DELETED = 'Not saved: somebody else has deleted this.'
CHANGED = 'Not saved: somebody else has changed this'
_BLANKS = '\t\n\x0b\x0c\r \x85\xa0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a\u2028\u2029\u202f\u205f\u3000\ufeff'

class Changed(Refused):
    pass

class Todo(Struct, frozen=True):
    title: str
    completed: bool = False

class TodoState(Struct):
    todos: dict[str, Todo] = {}
    name: str = ''

    @command
    def add(self, title: str, id: str=NEW_ID) -> None:
        self.todos.setdefault(_checked_id(id), Todo(_checked(title)))

    @command
    def retitle(self, id: str, title: str, old: str | None=None) -> None:
        title = _checked(title)
        todo = self.todos.get(id)
        if todo is None:
            raise Refused(DELETED)
        if old is not None and todo.title not in {old, title}:
            raise Changed(CHANGED)
        self.todos[id] = Todo(title, todo.completed)

    @command
    def set_completed(self, id: str, completed: bool, *, must_exist: bool=False) -> None:
        if id in self.todos:
            self.todos[id] = Todo(self.todos[id].title, completed)
        elif must_exist:
            raise Refused(DELETED)

    @command
    def mark_all(self, seen: dict[str, Todo], completed: bool) -> None:
        for id, todo in seen.items():
            if self.todos.get(id) == todo:
                self.todos[id] = Todo(todo.title, completed)

    @command
    def check_marked(self, seen: dict[str, Todo], completed: bool) -> None:
        if any((id in self.todos and self.todos[id].completed != completed for id in seen)):
            raise Changed(CHANGED)

    @command
    def remove(self, id: str, old: str | None=None) -> None:
        if id in self.todos:
            if old not in {None, self.todos[id].title}:
                raise Changed(CHANGED)
            del self.todos[id]

    @command
    def remove_all(self, seen: dict[str, Todo]) -> None:
        self.todos = {id: todo for id, todo in self.todos.items() if seen.get(id) != todo}

    @command
    def check_removed(self, seen: dict[str, Todo]) -> None:
        if any((id in self.todos for id in seen)):
            raise Changed(CHANGED)

    @command
    def move(self, id: str, before: str | None, above: list[str] | None=None) -> None:
        if id in self.todos and id != before:
            order = [other for other in self.todos if other != id]
            if before not in self.todos:
                before = _successor(_successors(order), above)
            order.insert(len(order) if before is None else order.index(before), id)
            self.todos = {other: self.todos[other] for other in order}

    @command
    def restore(self, todos: dict[str, Todo], before: dict[str, str], above: dict[str, list[str]] | None=None) -> None:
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
        if groups:
            merged: dict[str, Todo] = {}
            for id, todo in self.todos.items():
                merged.update(groups.get(id, ()))
                merged[id] = todo
            self.todos = merged
        self.todos.update(last)

    @command
    def rename(self, name: str, old: str | None=None) -> None:
        if len(trim(name)) > MAX_NAME_LENGTH:
            raise Refused(f'A name has at most {MAX_NAME_LENGTH} characters.')
        if old is not None and self.name not in {old, trim(name)}:
            raise Changed(CHANGED)
        self.name = trim(name)

def _successors(order: list[str]) -> dict[str | None, str | None]:
    return dict(zip([None, *order], [*order, None], strict=True))

def _successor(successors: dict[str | None, str | None], above: list[str] | None) -> str | None:
    if above is None:
        return None
    return successors[next((id for id in above if id in successors), None)]

def trim(text: str) -> str:
    return text.strip(_BLANKS)

def too_long(title: str) -> str:
    length = len(trim(title))
    if length <= MAX_TITLE_LENGTH:
        return ''
    return f'A title has at most {MAX_TITLE_LENGTH} characters; this one has {length}.'

def _checked_id(id: str) -> str:
    if not 0 < len(id) <= MAX_ID_LENGTH:
        raise Refused(f'An id has 1 to {MAX_ID_LENGTH} characters.')
    return id

def _checked(title: str) -> str:
    if not trim(title):
        raise Refused('A title cannot be empty.')
    if (error := too_long(title)):
        raise Refused(error)
    return trim(title)
