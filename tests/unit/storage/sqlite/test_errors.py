from wraft.storage.sqlite import errors


def test_the_docstring_names_every_error() -> None:
    defined = {
        name
        for name, value in vars(errors).items()
        if isinstance(value, type) and issubclass(value, errors.SqliteStorageError)
    }
    assert {name for name in defined if name not in (errors.__doc__ or "").split()} == set()
