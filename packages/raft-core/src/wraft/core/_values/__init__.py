"""Copies, compares, hashes and stores the annotated values that a State consists of.

This is the toolbox of `_commands`, `_protection`, `_release` and `_state_machine`, which
import its modules directly. It knows neither commands nor the log. The rest of the core needs only
the names below.

- `kinds` lists the types that can be stored. `annotations` and `structure` walk a type and a value,
  and `hints` an annotation that msgspec has not accepted yet.
- `equality` defines when two values are equal, and `digest` is the matching hash.
- `copying` and `repair` make an equal value, either anew or in place.
- `serializer` saves a State. `coercions` and `exact_types` check that a value survives
  encoding, `schema` that stored data still fits its type, and `unstorable` handles the rest.
- `non_finite` writes the floats that JSON lacks.
- `nesting` keeps a State shallow enough to be saved.
- `cycles` and `isolation` keep the outcome independent of the stack and the calling task.
"""

from wraft.core._values.copying import copy_result
from wraft.core._values.digest import Digest, is_compared
from wraft.core._values.non_finite import to_json
from wraft.core._values.schema import SchemaMismatch, has_same_fields
from wraft.core._values.unstorable import export_json

__all__ = [
    "Digest",
    "SchemaMismatch",
    "copy_result",
    "export_json",
    "has_same_fields",
    "is_compared",
    "to_json",
]
