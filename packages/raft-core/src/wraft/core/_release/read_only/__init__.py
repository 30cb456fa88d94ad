"""Recognizes the queries that evidently only read the State. It doubts all others.

It collects everything that a query can get hold of, starting from the live function: the objects
that its globals, defaults and closures stand for, the classes of the stored data, and whatever
those classes have under a name that the query mentions or that Python calls implicitly. Each must
be plain data, be listed in `harmless`, or be the author's code and modify only what it has made
itself (`fresh`). How a value travels then does not matter, so no alias can hide anything.

- `search` has `doubt_about`, which does that for one query.
- `reach` collects the objects and classes, and `stored` those of the State's data.
- `body` reads one function, whose source `source` finds.
"""
